package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// EncodeSettings encodes the shared settings of one budget or one limit. Such rows exist only from store format 3 on.
func EncodeSettings(settings region.Settings) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(len(settings)))
	for _, s := range settings {
		e.str(string(s.Name))
		e.uvarint(uint64(len(s.Subject)))
		for _, a := range s.Subject {
			e.str(a.Name)
			e.str(a.Value)
		}
		e.svarint(s.Value)
		e.time(s.At)
		e.str(s.Region)
		if hasText(s.Name) {
			e.str(s.Text)
		}
		if s.Name == region.SettingEndingException { // format 6
			e.time(s.Ends)
		}
	}
	return e
}

// hasText reports whether a setting is stored with its text. A discount requires format 11.
func hasText(name region.SettingName) bool {
	return name == region.SettingPayload || name == region.SettingDiscount
}

// AwaitSettings waits for v and decodes the shared settings of a limit, or of a budget if limitName is empty. It
// returns nil if the row is absent.
func AwaitSettings(v kv.Value, limitName string) (settings region.Settings, err error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return nil, err
	}
	return DecodeSettings(limitName, raw)
}

// DecodeSettings decodes the settings of a limit or code, or of a budget if limitName is empty.
func DecodeSettings(limitName string, raw []byte) (settings region.Settings, err error) {
	d := newDec(raw)
	for range d.bounded(region.MaxSettings) {
		s := region.Setting{Limit: limitName, Name: region.SettingName(d.str())}
		for range d.bounded(ledger.MaxAttributes) {
			s.Subject = append(s.Subject, ledger.Attribute{Name: d.str(), Value: d.str()})
		}
		s.Value, s.At, s.Region = d.svarint(), d.time(), d.str()
		if hasText(s.Name) {
			s.Text = d.str()
		}
		if s.Name == region.SettingEndingException {
			s.Ends = d.time()
		}
		settings = append(settings, s)
	}
	if err := d.end(); err != nil {
		return nil, Corrupt("settings shared with other regions", err)
	}
	return settings, nil
}
