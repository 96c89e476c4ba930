package blockio

const preadv2 = 327 // system call number
