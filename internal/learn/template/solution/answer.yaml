gap: 1200ms
