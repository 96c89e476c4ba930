package script

// Wrong is the 0.1 name of Errorf.
//
// Deprecated: use Errorf.
func (l *Log) Wrong(format string, args ...any) { l.Errorf(format, args...) }
