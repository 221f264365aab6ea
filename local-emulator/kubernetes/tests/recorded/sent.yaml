apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      serviceAccountName: web
      initContainers:
        - name: wait
          image: host.example.com:5000/tools/wait
      containers:
        - name: web
          image: web:1
          command: [serve]
          resources:
            limits: { memory: 64Mi }
          env:
            - { name: PLAIN, value: text }
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: PASSWORD
              valueFrom:
                secretKeyRef: { name: web, key: password }
          ports:
            - containerPort: 8080
          livenessProbe:
            httpGet: { port: 8080 }
          readinessProbe:
            tcpSocket: { port: 8080 }
            periodSeconds: 3
          volumeMounts:
            - { name: files, mountPath: /files }
            - { name: settings, mountPath: /settings }
      volumes:
        - name: files
          emptyDir: {}
        - name: settings
          configMap: { name: web }
        - name: keys
          secret: { secretName: web }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: replaced
spec:
  replicas: 0
  strategy: { type: Recreate }
  selector:
    matchLabels: { app: replaced }
  template:
    metadata:
      labels: { app: replaced }
    spec:
      nodeSelector: { disk: fast }
      containers:
        - { name: web, image: "web:latest" }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store
spec:
  serviceName: store
  selector:
    matchLabels: { app: store }
  template:
    metadata:
      labels: { app: store }
    spec:
      containers:
        - { name: store, image: "store:1" }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
spec:
  selector:
    matchLabels: { app: agent }
  template:
    metadata:
      labels: { app: agent }
    spec:
      containers:
        - { name: agent, image: "agent:1" }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: nightly
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - { name: work, image: "work:1" }
---
apiVersion: v1
kind: Service
metadata:
  name: store
spec:
  clusterIP: None
  selector: { app: store }
  ports:
    - port: 5432
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports:
    - { name: http, port: 80, targetPort: 8080 }
    - { name: https, port: 443 }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: web
  labels: { team: shop }
data:
  colour: blue
---
apiVersion: v1
kind: Secret
metadata:
  name: web
stringData:
  password: not-a-real-one
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: files
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 1Gi }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: store
spec:
  maxReplicas: 3
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: store }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
spec:
  rules:
    - host: web.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: web
                port: { name: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
spec:
  minAvailable: 1
  selector:
    matchLabels: { app: web }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: web
subjects:
  - { kind: ServiceAccount, name: web }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: web }
