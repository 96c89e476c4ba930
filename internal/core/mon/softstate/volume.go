package softstate

import (
	"zeph/pkg/osdmap"
)

// Volume is a file system with the OSDs that are up on it. Each of them counts its free space as its own, up to its
// capacity, so their sizes do not add up. Sizes are in bytes.
type Volume struct {
	OSDs []osdmap.OSDID
	Used uint64 // by these OSDs
	Free uint64 // not allocated by anyone

	offered  uint64 // sum of the available space that the OSDs report
	reserved uint64 // the part of offered that they have already allocated
}

// Volumes groups the OSDs by file system. An OSD that does not name its file system gets one of its own.
func (v *View) Volumes() []*Volume {
	var all []*Volume
	byID := make(map[uint64]*Volume)
	for _, id := range v.SortedOSDs() {
		b := &v.OSDs[id].Beacon
		if !v.OSDs[id].Up || b.Size == 0 {
			continue
		}
		vol := byID[b.Volume.ID]
		if vol == nil || b.Volume.ID == 0 {
			vol = &Volume{Free: b.Volume.Free}
			byID[b.Volume.ID] = vol
			all = append(all, vol)
		}
		used := min(b.Used, b.Size)
		vol.OSDs = append(vol.OSDs, id)
		vol.Used += used
		vol.Free = min(vol.Free, b.Volume.Free)
		vol.offered += b.Size - used
		vol.reserved += min(b.Size-used, b.Volume.Reserved)
	}
	return all
}

// isOvercommitted reports whether the file system would fill up before its OSDs reach the sizes that they report.
func (vol *Volume) isOvercommitted() bool {
	return len(vol.OSDs) > 1 && vol.offered >= vol.reserved+vol.Free
}

// Size returns the space that the OSDs can use together.
func (vol *Volume) Size() uint64 {
	if vol.isOvercommitted() {
		return vol.Used + vol.reserved + vol.Free
	}
	return vol.Used + vol.offered
}

// IsCrowded reports whether several OSDs compete for the file system, and have allocated the given share of it.
func (vol *Volume) IsCrowded(share osdmap.Ratio) bool {
	return vol.isOvercommitted() && reaches(vol.Used+vol.reserved, vol.Size(), share)
}
