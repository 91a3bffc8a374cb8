package importer

import "testing"

func TestRowsCancelEarlierOnes(t *testing.T) {
	const (
		log    = "id,object,date,voucher_code,tracking_id,result¶r1,redemption,2020-01-01,D1,a,SUCCESS¶"
		linked = "id,object,voucher_code,tracking_id,result,redemption¶"
		orders = "code,customer,order,status,date¶"
	)

	for file, want := range map[string]string{
		log + "rr1,redemption_rollback,2020-01-02,D1,a,SUCCESS":                                       "uses:0 & !uses:1 & !warning",
		log + "rr1,redemption_rollback,2020-01-02,D1,a,FAILURE":                                       "uses:1",
		log + "rr1,redemption_rollback,2020-01-02,D1,b,SUCCESS":                                       "uses:1 & warning: rollbacks find no use & line 3",
		log + "rr1,redemption_rollback,2019-01-02,D1,a,SUCCESS":                                       "uses:1 & warning: rollbacks",
		log + "r2,redemption,2020-01-03,D1,a,SUCCESS¶rr1,redemption_rollback,2020-01-02,D1,a,SUCCESS": "2020-01-01T12:00:00Z,uses:0 & 2020-01-03T12:00:00Z,uses:1",

		linked + "rr1,redemption_rollback,D1,a,SUCCESS,r1¶r1,redemption,D1,a,SUCCESS,": "uses:0 & !uses:1",
		linked + "rr1,redemption_rollback,D1,a,SUCCESS,r1":                             usageID("D1", "r1") + " & uses:0",

		orders + "D1,a,o,paid,¶D1,a,o,refunded,":                      "uses:0 & !uses:1",
		orders + "D1,a,o,paid,¶,,o,refunded,":                         "uses:0 & !uses:1",
		orders + "D1,a,o,refunded,2020-01-02¶D1,a,o,paid,2020-01-01":  "uses:0 & !uses:1",
		orders + "D1,a,o,refunded,¶D1,a,o,refunded,":                  "uses:0",
		orders + "D1,a,o,cancelled,2020-01-01¶D1,a,o,paid,2020-01-02": "uses:1 & !uses:0",
		orders + "D1,a,o,paid,¶D1,a,o,failed,":                        "uses:1 & !uses:0",
		orders + "D1,a,o,paid,¶D1,a,p,refunded,":                      "uses:1",
	} {
		checkOutcome(t, file, outcome(t, Options{Kind: Usage, Update: true}, file), want)
	}

	file := log + "rr1,redemption_rollback,2020-01-02,D1,a,SUCCESS"
	checkOutcome(t, file, outcome(t, Options{Kind: Usage}, file), "!uses")
}
