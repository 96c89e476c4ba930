package blockio

const preadv2 = 286 // system call number
