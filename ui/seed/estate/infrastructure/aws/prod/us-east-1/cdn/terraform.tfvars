aliases = ["www.example.com", "static.example.com"]
