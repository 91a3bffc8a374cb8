package console

import (
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const releaseOrderPath = "release-order"

func (v *visit) confirmReleaseOrder() (*confirmation, error) {
	id := v.arg("id")
	s, err := v.orderWithLines(id)
	if err != nil {
		return nil, err
	}

	form := &confirmation{
		Title: "Release the holds of order " + id, Area: "Orders", Button: "Release holds", Danger: true, Back: v.To("order", "id", id),
		Text:   "All that the order holds returns to its campaigns and gift cards. If the customer pays after all, the order may be underpaid.",
		Fields: []field{reasonField(v, "Recorded in the ledger")},
	}

	m := &cofferv1.ReleaseOrderRequest{OrderId: id, Revision: s.GetLastRevision()}
	return form, v.preview(form, nil, orderPreview(&cofferv1.Command{Command: &cofferv1.Command_ReleaseOrder{ReleaseOrder: m}}))
}

func (v *visit) releaseOrder() (string, error) {
	reason, err := v.attributedReason()
	if err != nil {
		return "", err
	}

	revision := v.subject.order.GetLastRevision()
	_, err = v.reservations.ReleaseOrder(v.ctx, &cofferv1.ReleaseOrderRequest{OrderId: v.arg("id"), Revision: revision, CorrelationId: reason})
	return v.successURL(err, "order", "id", v.arg("id"))
}
