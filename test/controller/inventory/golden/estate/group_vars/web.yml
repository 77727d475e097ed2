never: read
