gap: # the longest time for which any object is unavailable, such as 300ms
