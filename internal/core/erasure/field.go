package erasure

// The code works in GF(2⁸) with the polynomial x⁸+x⁴+x³+x²+1, as package reedsolomon does. Addition is XOR.

// powers holds the powers of x, twice over so that a sum of two logarithms needs no reduction. logs is its inverse.
var powers, logs = fieldTables()

func fieldTables() (powers [2 * 255]byte, logs [256]byte) {
	for i, x := 0, 1; i < 255; i, x = i+1, x<<1^x>>7*0x11d {
		powers[i], powers[i+255], logs[x] = byte(x), byte(x), byte(i)
	}
	return powers, logs
}

func product(a, b byte) byte {
	if a == 0 || b == 0 {
		return 0
	}
	return powers[int(logs[a])+int(logs[b])]
}

// inverse returns 1/a. a must not be 0.
func inverse(a byte) byte { return powers[255-int(logs[a])] }

// coefficient returns the factor by which a data shard contributes to a shard. The generator matrix is the identity on
// top of a Cauchy matrix, as with reedsolomon.WithCauchyMatrix, so any k of its rows are independent.
func (c Code) coefficient(shard, data int) byte {
	switch {
	case shard == data:
		return 1
	case shard <= c.K:
		return 0
	}
	return inverse(byte((shard - 1) ^ (data - 1)))
}

// solve returns the coefficients that express the target shard as a linear combination of k distinct source shards.
func (c Code) solve(target int, sources []int) []byte {
	// Gauss-Jordan elimination, with one equation for each data shard.
	rows := make([][]byte, c.K)
	for i := range rows {
		rows[i] = make([]byte, c.K+1)
		for j, source := range sources {
			rows[i][j] = c.coefficient(source, i+1)
		}
		rows[i][c.K] = c.coefficient(target, i+1)
	}
	for i := range rows {
		pivot := i
		for rows[pivot][i] == 0 {
			pivot++
		}
		rows[i], rows[pivot] = rows[pivot], rows[i]
		scale := inverse(rows[i][i])
		for j, v := range rows[i] {
			rows[i][j] = product(scale, v)
		}
		for other, row := range rows {
			if other != i {
				factor := row[i]
				for j, v := range rows[i] {
					row[j] ^= product(factor, v)
				}
			}
		}
	}
	factors := make([]byte, c.K)
	for i, row := range rows {
		factors[i] = row[c.K]
	}
	return factors
}
