# How pods end follows from the image, here and where the suite runs against a real API server.
image: registry.k8s.io/pause:3.10
storeImage: registry.k8s.io/pause:3.10
jobImage: busybox:1.36
hookImage: busybox:1.36
replicas: 2
colour: blue
