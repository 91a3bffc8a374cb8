package node

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"reflect"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
)

// envPrefix starts the name of every environment variable of the node.
const envPrefix = "COFFER_"

// cliEnvVars are the environment variables that belong to the CLI and are not node settings.
var cliEnvVars = map[string]bool{
	"COFFER_CONFIG": true, "COFFER_SERVER": true, "COFFER_TENANT": true, "COFFER_CA": true,
	"COFFER_TOKEN": true, "COFFER_TOKEN_FILE": true,
}

// maxConfigBytes bounds a configuration file.
const maxConfigBytes = 1 << 20

// LoadFile overlays a YAML file on c. Unknown keys and values of the wrong type are errors that name the key and its
// line.
func (c *Config) LoadFile(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read config: %w; generate a file with coffer serve --print-config", err)
	}
	if err != nil {
		return fmt.Errorf("read config: %w", err)
	}
	defer f.Close() //nolint:errcheck // the file is only read
	raw, err := io.ReadAll(io.LimitReader(f, maxConfigBytes+1))
	if err != nil {
		return fmt.Errorf("read config %s: %w", path, err)
	}
	if len(raw) > maxConfigBytes {
		return fmt.Errorf("read config %s: file is larger than %d bytes", path, maxConfigBytes)
	}
	if err := c.LoadYAML(raw); err != nil {
		return fmt.Errorf("config %s: %w", path, err)
	}
	return nil
}

// setting is one leaf of the configuration.
type setting struct {
	name  string // path in the file, such as expiry.interval
	value reflect.Value
}

func (s setting) env() string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(s.name, ".", "_"))
}

// settings lists the leaves of a struct by their yaml tags.
func settings(v reflect.Value, prefix string) []setting {
	var out []setting
	t := v.Type()
	for i := range t.NumField() {
		tag, _, _ := strings.Cut(t.Field(i).Tag.Get("yaml"), ",")
		if tag == "" || tag == "-" {
			continue
		}
		if f := v.Field(i); f.Kind() == reflect.Struct {
			out = append(out, settings(f, prefix+tag+".")...)
		} else {
			out = append(out, setting{prefix + tag, f})
		}
	}
	return out
}

// LoadEnv overlays COFFER_… variables ("NAME=value") on c. It returns the names that match no setting. The caller
// should warn about unknown names rather than fail, because orchestrators inject such variables into every container.
func (c *Config) LoadEnv(environ []string) (unknown []string, err error) {
	next := *c
	known := map[string]setting{}
	for _, s := range settings(reflect.ValueOf(&next).Elem(), "") {
		known[s.env()] = s
	}
	var errs []error
	for _, kv := range environ {
		name, value, _ := strings.Cut(kv, "=")
		if !strings.HasPrefix(name, envPrefix) || cliEnvVars[name] {
			continue
		}
		s, ok := known[name]
		if !ok {
			unknown = append(unknown, name)
			continue
		}
		if s.name == "tokens" && value == "" { // rejected, because it would silently disable authentication
			errs = append(errs, fmt.Errorf("environment %s is \"\" (allowed: a tokens file; unset the variable to use the configuration file's value)", name))
			continue
		}
		if err := s.set(value); err != nil {
			errs = append(errs, fmt.Errorf("environment %s is %q (allowed: %w)", name, value, err))
		}
	}
	sort.Strings(unknown)
	if len(errs) > 0 {
		return unknown, errors.Join(errs...)
	}
	*c = next
	return unknown, nil
}

// allowed describes the valid values of s, for error messages.
func (s setting) allowed() string {
	if _, ok := s.value.Interface().(time.Duration); ok {
		return "a duration such as 500ms, 10s or 5m"
	}
	switch s.value.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.Int, reflect.Int64:
		return "a whole number"
	default:
		return "a string"
	}
}

// set parses and stores value. Its error describes the valid values.
func (s setting) set(value string) error {
	if _, ok := s.value.Interface().(time.Duration); ok {
		d, err := bounds.ParseDuration(value)
		if err != nil {
			return errors.New(s.allowed())
		}
		s.value.SetInt(int64(d))
		return nil
	}
	switch s.value.Kind() {
	case reflect.String:
		s.value.SetString(value)
	case reflect.Bool:
		b, err := strconv.ParseBool(value)
		if err != nil {
			return errors.New(s.allowed())
		}
		s.value.SetBool(b)
	case reflect.Int, reflect.Int64:
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return errors.New(s.allowed())
		}
		s.value.SetInt(n)
	default:
		return fmt.Errorf("none; setting %s has kind %s and cannot be set from the environment", s.name, s.value.Kind())
	}
	return nil
}
