package running

import "os"

// FolderID identifies the directory that a lab was in when lab.json was written. A renamed directory keeps its id,
// whereas a copy gets a new one.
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
