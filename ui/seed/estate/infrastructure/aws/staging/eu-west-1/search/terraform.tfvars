engine_version = "2.17"
nodes          = 2
