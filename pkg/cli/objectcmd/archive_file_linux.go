package objectcmd

import "syscall"

const directIO = syscall.O_DIRECT
