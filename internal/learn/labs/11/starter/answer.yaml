recovered_bytes: # how many bytes recovery has to copy, such as 2000000
