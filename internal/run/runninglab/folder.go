package runninglab

import "os"

// FolderID identifies a directory by device and inode. It is stored in lab.json to detect that a lab has been copied: a
// renamed directory keeps its id, whereas a copy gets a new one.
type FolderID struct {
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

// FolderIDOf returns the id of a directory.
func FolderIDOf(dir string) (FolderID, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return FolderID{}, err
	}
	return folderID(dir, info)
}
