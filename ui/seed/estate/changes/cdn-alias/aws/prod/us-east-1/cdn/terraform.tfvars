aliases = ["www.example.com", "static.example.com", "images.example.com"]
