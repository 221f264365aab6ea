engine_version = "2.19"
nodes          = 3
