# Three nodes, one of which may be lost. For a single one, take kubernetes.yaml.
#
# kubectl create secret generic blipmq --from-literal=api-key="$(openssl rand -hex 24)" \
#   --from-literal=metrics-key="$(openssl rand -hex 24)" --from-literal=cluster-secret="$(openssl rand -hex 32)"
# kubectl apply -f kubernetes-cluster.yaml
apiVersion: v1
kind: Service
metadata:
  # Where clients connect: any node serves them, or sends the Java client to the leader.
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
apiVersion: v1
kind: Service
metadata:
  # Gives each node a name. Nodes have to find each other before they are ready.
  name: blipmq-nodes
  labels: &labels
    app.kubernetes.io/name: blipmq
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - name: blipmq
      port: 7878
    - name: nodes
      port: 7900
---
# Only nodes need the nodes' own port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: blipmq
spec:
  podSelector:
    matchLabels: &labels
      app.kubernetes.io/name: blipmq
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: blipmq
        - port: metrics
    - ports:
        - port: nodes
      from:
        - podSelector:
            matchLabels: *labels
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: blipmq
spec:
  maxUnavailable: 1
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: blipmq
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blipmq
  labels: &labels
    app.kubernetes.io/name: blipmq
spec:
  serviceName: blipmq-nodes
  replicas: 3
  # All at once at the beginning, because one alone is never ready. Upgrades go one by one nevertheless.
  podManagementPolicy: Parallel
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: *labels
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
            # A running cluster gets or changes this in three rounds: see "The nodes' secret" in docs/cluster.md.
            # Make each round by editing the file: "kubectl apply" keeps variables from "kubectl set env".
            - name: BLIPMQ_CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  name: blipmq
                  key: cluster-secret
            - name: BLIPMQ_CLUSTER_NODE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: BLIPMQ_CLUSTER_NODES
              value: "blipmq-0=blipmq-0.blipmq-nodes:7900,\
                blipmq-1=blipmq-1.blipmq-nodes:7900,\
                blipmq-2=blipmq-2.blipmq-nodes:7900"
            # Where the Java client goes, also from other namespaces.
            - name: BLIPMQ_CLUSTER_ADVERTISE
              value: $(BLIPMQ_CLUSTER_NODE).blipmq-nodes.$(NAMESPACE).svc:7878
          ports:
            - name: blipmq
              containerPort: 7878
            - name: nodes
              containerPort: 7900
            - name: metrics
              containerPort: 9090
          livenessProbe:
            httpGet:
              path: /healthz
              port: metrics
            initialDelaySeconds: 10
            failureThreshold: 6
          # A node that follows is ready, too. An upgrade goes on when a node has caught up.
          readinessProbe:
            httpGet:
              path: /readyz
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
    matchLabels: &labels
      app.kubernetes.io/name: blipmq
  podMetricsEndpoints:
    - port: metrics
      authorization:
        credentials:
          name: blipmq
          key: metrics-key
