package realtime

import (
	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// checkRoute returns an error unless a sender of this kind has a reason to send the type to a receiver of that kind. It
// runs before the body is decoded (protocol 19.6). A type that is not listed travels only between OSDs.
//
// Where daemons must authenticate, the messenger has already checked that the sender has the right to a daemon's name.
// The exception is an OSD's key at a monitor, which only the leader can check.
func checkRoute(t wire.Type, from, to wire.Entity) error {
	sender, receiver := from.Kind(), to.Kind()
	wantSender, wantReceiver := wire.OSD, wire.OSD
	switch t {
	case wire.TypePing, wire.TypeEcho, wire.TypeNote, wire.TypeMapHint, wire.TypeLogLines, wire.TypeGetMaps, wire.TypeCommand:
		return nil
	case wire.TypeWrite, wire.TypeRead, wire.TypeList, wire.TypeWatch, wire.TypeNotify, wire.TypeWatchers:
		wantSender = sender
	case wire.TypeCutOff, wire.TypeTicket:
		wantSender, wantReceiver = sender, wire.Mon
	case wire.TypeBoot, wire.TypeUpThru, wire.TypeFailure, wire.TypeBeacon, wire.TypeGoodbye, wire.TypePGTemp, wire.TypeTop:
		wantReceiver = wire.Mon
	case wire.TypeForward, wire.TypeFollow, wire.TypeLog:
		wantSender, wantReceiver = wire.Mon, wire.Mon
	case wire.TypeMaps:
		wantReceiver = receiver
		if sender == wire.Mon {
			wantSender = sender
		}
	}
	switch {
	case receiver != wantReceiver:
		return wire.NoHandler.Errorf("%v does not handle messages of type %v", to, t)
	case sender != wantSender:
		return wire.NoAccess.Errorf("%v may not send messages of type %v, which come only from %v daemons", from, t, wantSender)
	}
	return nil
}

// decodedSize returns the memory, in bytes, that a message's body will take once it is decoded, or an error if that is
// more than its class allows.
func decodedSize(m *messenger.Message) (int, error) {
	class := wire.Control
	if s := m.Session(); s != nil {
		class = s.Class()
	}
	size := m.Type.DecodedSize(m.Flags, m.Body)
	if size > class.MaxDecoded() {
		return 0, wire.TooLarge.Errorf("the body of %v would take %d bytes of memory, at most %d are allowed", m.Type, size, class.MaxDecoded())
	}
	return size, nil
}

// parseBounded decodes the body of a reply or report. The caller does not keep the message, so there is nothing to
// charge the memory to.
func parseBounded(m *messenger.Message, body any) error {
	if _, err := decodedSize(m); err != nil {
		return err
	}
	return m.Parse(body)
}

// admit decodes a request into body if its sender may send it, after waiting until the memory budget has room for the
// result. It returns the size of the decoded body in bytes.
func (r *run) admit(m *messenger.Message, body any) (int, error) {
	if err := checkRoute(m.Type, m.Entity, r.w.cfg.Entity); err != nil {
		return 0, err
	}
	if m.Type == wire.TypeLog {
		if err := r.w.checkLogCaller(m); err != nil {
			return 0, err
		}
	}
	if err := r.w.checkRoomForResults(m); err != nil {
		return 0, err
	}
	size, err := decodedSize(m)
	if err == nil {
		err = m.Charge(size)
	}
	if err == nil {
		err = m.Parse(body)
	}
	return size, err
}
