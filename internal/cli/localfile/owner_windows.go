package localfile

import (
	"io/fs"
	"os"
)

// keepOwner does nothing on Windows.
func keepOwner(*os.File, fs.FileInfo) {}
