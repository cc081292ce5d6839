module unicode-tables

go 1.26.0
