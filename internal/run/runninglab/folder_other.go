//go:build !unix

package runninglab

import (
	"fmt"
	"io/fs"
)

func folderID(dir string, _ fs.FileInfo) (FolderID, error) {
	return FolderID{}, fmt.Errorf("%s: there are no inodes on this system", dir)
}
