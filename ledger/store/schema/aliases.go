package schema

// The table of aliases (format 5) belongs to no tenant, because all tenants share the identity provider.
//
//	t, person   the names that the provider has given for a person, latest first
const tableAliases = "t"

// MaxAliases bounds the names that are kept for one person.
const MaxAliases = 32

// Aliases returns the key of a person's names.
func (s *Keys) Aliases(person string) Key { return s.Table(tableAliases).Str(person) }

// EncodeAliases encodes a person's names.
func EncodeAliases(names []string) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.strs(names)
	return e
}

// DecodeAliases decodes a person's names.
func DecodeAliases(v []byte) ([]string, error) {
	d := newDec(v)
	names := d.strs(MaxAliases)
	return names, d.end()
}
