apiVersion: apps/v1
kind: Deployment
metadata:
  name: storefront
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app: storefront
  template:
    metadata:
      labels:
        app: storefront
    spec:
      containers:
        - name: storefront
          image: registry.example.com/storefront:{{ .Values.tag }}
      volumes:
        - name: uploads
          persistentVolumeClaim:
            claimName: {{ .Values.volume.name }}
---
apiVersion: v1
kind: Service
metadata:
  name: storefront
spec:
  selector:
    app: storefront
  ports:
    - port: 80
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: storefront
data:
  nginx.conf: |
    server {
      listen 80;
      location /assets/ {
        expires {{ .Values.cacheSeconds }}s;
      }
      location / {
        proxy_pass http://localhost:3000;
      }
    }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Values.volume.name }}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: {{ .Values.volume.size }}
