# kubectl create secret generic blipmq --from-literal=api-key="$(openssl rand -hex 24)" \
#   --from-literal=metrics-key="$(openssl rand -hex 24)"
# kubectl apply -f kubernetes.yaml
#
# The pod does not start without metrics-key. To add it to an existing Secret:
# kubectl patch secret blipmq -p "{\"stringData\":{\"metrics-key\":\"$(openssl rand -hex 24)\"}}"
apiVersion: v1
kind: Service
metadata:
  name: blipmq
  labels: &labels
    app.kubernetes.io/name: blipmq
spec:
  selector: *labels
  ports:
    - name: blipmq
      port: 7878
      targetPort: blipmq
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blipmq
  labels: &labels
    app.kubernetes.io/name: blipmq
spec:
  serviceName: blipmq
  # More replicas would be more brokers; kubernetes-cluster.yaml has three nodes of one.
  replicas: 1
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: blipmq
          image: blipmq:2.0.0
          env:
            - name: BLIPMQ_ALLOWED_API_KEYS
              valueFrom:
                secretKeyRef:
                  name: blipmq
                  key: api-key
            # Prometheus sees the names of topics and groups only with a key that may watch.
            - name: METRICS_KEY
              valueFrom:
                secretKeyRef:
                  name: blipmq
                  key: metrics-key
            - name: BLIPMQ_AUTH_KEYS
              value: name=prometheus;key=$(METRICS_KEY);watch
          ports:
            - name: blipmq
              containerPort: 7878
            - name: metrics
              containerPort: 9090
          # A restart heals neither a full disk nor a long journal, so only readiness asks for them.
          livenessProbe:
            httpGet:
              path: /healthz
              port: metrics
            initialDelaySeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              # Not /readyz: consumers must still get in while the journal is full.
              path: /leaderz
              port: metrics
            periodSeconds: 2
          resources:
            requests:
              cpu: 100m
              memory: 1Gi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: messages
              mountPath: /var/lib/blipmq
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: messages
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
---
# For the Prometheus operator; leave it out where there is none.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: blipmq
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: blipmq
  podMetricsEndpoints:
    - port: metrics
      authorization:
        credentials:
          name: blipmq
          key: metrics-key
