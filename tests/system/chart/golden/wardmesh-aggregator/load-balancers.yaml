# ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
    nginx.ingress.kubernetes.io/proxy-body-size: 2g
spec:
  ingressClassName: nginx
  rules:
    - host: wardmesh.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: wardmesh-api
                port: {name: api}
  tls:
    - hosts: [wardmesh.example.org]
      secretName: wardmesh-example-org

# networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wardmesh-aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 4434, protocol: UDP}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: wardmesh-aggregator
    - ports: [{port: 4433, protocol: UDP}]
    - ports: [{port: 4433, protocol: TCP}]
    - ports: [{port: 8443, protocol: TCP}]
    - ports: [{port: 9464, protocol: TCP}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - ports: [{port: 4434, protocol: UDP}, {port: 8443, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: wardmesh-aggregator
---
# For namespaces in which nothing may go out that is not named: the Jobs ask the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wardmesh-client
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wardmesh-aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: client
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - ports: [{port: 8443, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: wardmesh-aggregator

# services.yaml
# The nodes' names among each other, and for the Job that founds the cluster: also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-nodes
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - {name: raft, port: 4434, targetPort: raft, protocol: UDP}
    - {name: ingest, port: 4433, targetPort: ingest, protocol: UDP}
    - {name: api, port: 8443, targetPort: api, protocol: TCP}
    - {name: metrics, port: 9464, targetPort: metrics, protocol: TCP}
---
# Apart from the API's: few load balancers take UDP and TCP together.
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-ingest
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: external
spec:
  type: LoadBalancer
  # Sensors keep their address, and no packet takes a second hop.
  externalTrafficPolicy: Local
  loadBalancerSourceRanges:
    - 192.0.2.0/24
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - name: ingest
      port: 4433
      targetPort: ingest
      protocol: UDP
    - {name: ingest-tcp, port: 4433, targetPort: 4433, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-api
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - {name: api, port: 8443, targetPort: api, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-ingest-0
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    external-dns.alpha.kubernetes.io/hostname: wardmesh-0.sensors.example.org
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  loadBalancerSourceRanges:
    - 192.0.2.0/24
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    statefulset.kubernetes.io/pod-name: wardmesh-0
  ports:
    - {name: ingest, port: 4433, targetPort: ingest, protocol: UDP}
    - {name: ingest-tcp, port: 4433, targetPort: 4433, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-ingest-1
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    external-dns.alpha.kubernetes.io/hostname: wardmesh-1.sensors.example.org
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  loadBalancerSourceRanges:
    - 192.0.2.0/24
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    statefulset.kubernetes.io/pod-name: wardmesh-1
  ports:
    - {name: ingest, port: 4433, targetPort: ingest, protocol: UDP}
    - {name: ingest-tcp, port: 4433, targetPort: 4433, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-ingest-2
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    external-dns.alpha.kubernetes.io/hostname: wardmesh-2.sensors.example.org
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  loadBalancerSourceRanges:
    - 192.0.2.0/24
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    statefulset.kubernetes.io/pod-name: wardmesh-2
  ports:
    - {name: ingest, port: 4433, targetPort: ingest, protocol: UDP}
    - {name: ingest-tcp, port: 4433, targetPort: 4433, protocol: TCP}

# statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  replicas: 3
  serviceName: wardmesh-nodes
  # One after the other, the second would wait for the first, which is ready once it has the second's vote.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: wardmesh-aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: wardmesh-aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: node
      annotations:
        checksum/config: 09f8d405e122d615b0578609a367140680caf89f8e100e0cebb9c06863a0c016
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      # It hands leadership over, lets sensors go to the others, and finishes what it has taken.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: wardmesh-aggregator
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/component: node
                  app.kubernetes.io/instance: wardmesh
                  app.kubernetes.io/name: wardmesh-aggregator
              topologyKey: kubernetes.io/hostname
      containers:
        - name: aggregator
          image: wardmesh-aggregator:0.7.0
          imagePullPolicy: IfNotPresent
          args: [run, --config, /etc/wardmesh-aggregator/aggregator.toml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: WARDMESH__NODE__NAME
              value: $(POD_NAME)
            - name: WARDMESH__INGEST__ADVERTISE
              value: $(POD_NAME).sensors.example.org:4433
            - name: WARDMESH__RAFT__ADVERTISE
              value: $(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:4434
            - name: WARDMESH__HTTP__ADVERTISE
              value: $(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:8443
            # For `kubectl exec … -- /wardmesh …`.
            - name: WARDMESH_SERVER
              value: https://$(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/api-tls/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/admin/token
          ports:
            - {name: ingest, containerPort: 4433, protocol: UDP}
            - {name: raft, containerPort: 4434, protocol: UDP}
            - {name: api, containerPort: 8443, protocol: TCP}
            - {name: metrics, containerPort: 9464, protocol: TCP}
          startupProbe:
            httpGet: {path: /startupz, port: metrics}
            periodSeconds: 5
            failureThreshold: 120
          # Whether the process answers, and nothing else: to start a node over mends no quorum.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          # Folders, never single files: only those follow a renewed Secret.
          volumeMounts:
            - {name: data, mountPath: /var/lib/wardmesh-aggregator}
            - {name: config, mountPath: /etc/wardmesh-aggregator, readOnly: true}
            - {name: ingest-ca, mountPath: /run/secrets/wardmesh/ingest-ca, readOnly: true}
            - {name: raft-ca, mountPath: /run/secrets/wardmesh/raft-ca, readOnly: true}
            - {name: api-tls, mountPath: /run/secrets/wardmesh/api-tls, readOnly: true}
            - {name: admin, mountPath: /run/secrets/wardmesh/admin, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: wardmesh}
        - name: ingest-ca
          secret: {secretName: wardmesh-ingest-ca, defaultMode: 0440}
        - name: raft-ca
          secret: {secretName: wardmesh-raft-ca, defaultMode: 0440}
        - name: api-tls
          secret: {secretName: wardmesh-api-tls, defaultMode: 0440}
        - name: admin
          secret: {secretName: wardmesh-admin, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # No label that changes with the chart: Kubernetes refuses any change here.
        labels:
          app.kubernetes.io/name: wardmesh-aggregator
          app.kubernetes.io/instance: wardmesh
          app.kubernetes.io/component: node
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi
