package lab

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"time"
)

// Queue is a netfilter queue, which holds the packets that a rule sends to it and releases them later, in order. The
// packets stay in the kernel: this process only receives their ids and decides when to release them. Once this process
// exits, packets pass without delay.
type Queue struct {
	Number int

	delay   time.Duration
	rate    int // bytes per second; 0 means unlimited
	sock    *os.File
	due     chan packet
	closing chan struct{} // closed by Close; packets then pass without delay
	done    chan struct{} // closed when all packets have passed
}

type packet struct {
	id uint32
	at time.Time // when to release the packet
}

// Constants from linux/netfilter/nfnetlink_queue.h.
const (
	netfilter     = 12     // the netlink family
	queueMessages = 3 << 8 // netfilter subsystem id, in the high byte of the message type
	msgPacket     = 0      // from the kernel: a packet has arrived
	msgConfig     = 2
	msgUpTo       = 3 // NFQNL_MSG_VERDICT_BATCH: accept or drop all packets up to an id

	attrPacket  = 1 // attribute whose value starts with the packet's id
	attrVerdict = 2
	attrSize    = 13 // original size of a packet that was copied only in part

	attrCommand = 1
	attrParams  = 2
	attrLength  = 3
	attrMask    = 4
	attrFlags   = 5

	commandBind = 1
	onlyMeta    = 1 // do not copy the packet's content
	someBytes   = 2 // copy mode that includes the packet's first bytes, so that its size is reported too
	wholeGSO    = 4 // NFQA_CFG_F_GSO flag: queue GSO packets whole instead of segmenting them
	accept      = 1

	maxQueued = 1 << 16
)

// OpenQueue opens a queue that delays packets in a network namespace, or in this process's own if namespace is "".
func OpenQueue(namespace string, by time.Duration) (*Queue, error) {
	return (&Queue{delay: by}).open(namespace)
}

// OpenThrottle opens a queue that passes rate bytes per second, like a slow link.
func OpenThrottle(namespace string, rate int) (*Queue, error) {
	return (&Queue{rate: rate}).open(namespace)
}

func (q *Queue) open(namespace string) (*Queue, error) {
	q.due, q.closing, q.done = make(chan packet, maxQueued), make(chan struct{}), make(chan struct{})
	open := func() (err error) {
		for range 20 { // retry, since another process may be using the queue number
			q.Number = 1 + rand.IntN(unreadQueue-1)
			if q.sock, err = openQueue(q.Number, q.rate > 0); !errors.Is(err, syscall.EPERM) {
				break
			}
		}
		return err
	}
	var err error
	if namespace == "" {
		err = open()
	} else {
		err = inNamespace(namespace, open)
	}
	if err != nil {
		return nil, fmt.Errorf("open a netfilter queue: %w", err)
	}
	go q.receive()
	go q.release()
	return q, nil
}

func openQueue(number int, sizes bool) (*os.File, error) {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_RAW|syscall.SOCK_CLOEXEC, netfilter)
	if err != nil {
		return nil, err
	}
	big := binary.BigEndian
	copied := append(big.AppendUint32(nil, 0), onlyMeta)
	if sizes {
		// The kernel reports a packet's size only if some payload is copied. Four bytes is the minimum that keeps the
		// message length aligned.
		copied = append(big.AppendUint32(nil, 4), someBytes)
	}
	want := slices.Concat(
		attribute(attrCommand, []byte{commandBind, 0, 0, syscall.AF_INET}),
		attribute(attrParams, copied),
		attribute(attrLength, big.AppendUint32(nil, maxQueued)),
		attribute(attrMask, big.AppendUint32(nil, wholeGSO)),
		attribute(attrFlags, big.AppendUint32(nil, wholeGSO)))
	err = syscall.Bind(fd, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK})
	if err == nil {
		err = configure(fd, message(msgConfig, number, syscall.NLM_F_ACK, want))
	}
	if err == nil {
		err = syscall.SetNonblock(fd, true)
	}
	if err != nil {
		syscall.Close(fd)
		return nil, err
	}
	// Enlarge the receive buffer so that fewer messages are dropped.
	_ = syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_RCVBUFFORCE, 16<<20)
	return os.NewFile(uintptr(fd), "queue"), nil
}

// configure sends a message and reads the kernel's reply. No packet can arrive before the reply, because no rule refers
// to the queue yet.
func configure(fd int, text []byte) error {
	if err := syscall.Sendto(fd, text, 0, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK}); err != nil {
		return err
	}
	answer := make([]byte, 4096)
	n, _, err := syscall.Recvfrom(fd, answer, 0)
	if err != nil {
		return err
	}
	all, err := syscall.ParseNetlinkMessage(answer[:n])
	if err != nil || len(all) != 1 || all[0].Header.Type != syscall.NLMSG_ERROR || len(all[0].Data) < 4 {
		return fmt.Errorf("unexpected reply from the kernel: %w", err)
	}
	if code := int32(binary.NativeEndian.Uint32(all[0].Data)); code != 0 {
		return syscall.Errno(-code)
	}
	return nil
}

// message encodes a netlink message about a queue.
func message(kind, queue, flags int, attributes []byte) []byte {
	native := binary.NativeEndian
	b := native.AppendUint32(nil, uint32(syscall.NLMSG_HDRLEN+4+len(attributes)))
	b = native.AppendUint16(b, uint16(queueMessages|kind))
	b = native.AppendUint16(b, uint16(syscall.NLM_F_REQUEST|flags))
	b = append(b, 0, 0, 0, 0, 0, 0, 0, 0) // sequence number and port, both unused
	b = append(b, syscall.AF_UNSPEC, 0)   // family, version
	b = binary.BigEndian.AppendUint16(b, uint16(queue))
	return append(b, attributes...)
}

// attribute encodes a value with its length and type, padded to a multiple of four bytes.
func attribute(kind int, value []byte) []byte {
	b := binary.NativeEndian.AppendUint16(nil, uint16(4+len(value)))
	b = binary.NativeEndian.AppendUint16(b, uint16(kind))
	b = append(b, value...)
	return append(b, make([]byte, -len(b)&3)...)
}

// receive reads packet ids from the kernel until Close is called.
func (q *Queue) receive() {
	defer close(q.due)
	buffer := make([]byte, 1<<16)
	var last time.Time // when the throttled link will finish sending all packets queued so far
	for {
		n, err := q.sock.Read(buffer)
		if errors.Is(err, syscall.ENOBUFS) {
			continue // the kernel dropped some packets, as a congested link would
		}
		if err != nil {
			return
		}
		at := time.Now().Add(q.delay)
		all, _ := syscall.ParseNetlinkMessage(buffer[:n])
		for i := range all {
			id, size, ok := packetIn(&all[i])
			if q.rate > 0 {
				if last.Before(at) {
					last = at
				}
				last = last.Add(time.Duration(size) * time.Second / time.Duration(q.rate))
				at = last
			}
			if ok {
				q.due <- packet{id, at}
			}
		}
	}
}

// packetIn extracts the packet id from a netlink message, along with the packet size if the queue requested sizes.
func packetIn(m *syscall.NetlinkMessage) (id, size uint32, ok bool) {
	if m.Header.Type != queueMessages|msgPacket || len(m.Data) < 4 {
		return 0, 0, false
	}
	for b := m.Data[4:]; len(b) >= 8; {
		switch binary.NativeEndian.Uint16(b[2:]) {
		case attrPacket:
			id, ok = binary.BigEndian.Uint32(b[4:]), true
		case attrSize:
			size = binary.BigEndian.Uint32(b[4:])
		}
		next := (int(binary.NativeEndian.Uint16(b)) + 3) &^ 3
		if next < 4 || next > len(b) {
			break
		}
		b = b[next:]
	}
	return id, size, ok
}

// release tells the kernel to pass each queued packet once its delay has elapsed.
func (q *Queue) release() {
	defer close(q.done)
	for p := range q.due {
		select {
		case <-time.After(time.Until(p.at)):
		case <-q.closing:
		}
		verdict := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, accept), p.id)
		// Ignore the error: the write can fail because an earlier batch verdict has already released this packet.
		_, _ = q.sock.Write(message(msgUpTo, q.Number, 0, attribute(attrVerdict, verdict)))
	}
}

// Close releases all packets and closes the queue. Any rule that refers to it must be removed first.
func (q *Queue) Close() error {
	close(q.closing)
	err := q.sock.SetReadDeadline(time.Now())
	<-q.done
	return errors.Join(err, q.sock.Close())
}
