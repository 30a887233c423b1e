# Three lock servers. Put the name of your image (../container/Containerfile) in the two places below, and let
# ./first-start make the cluster. Later changes take `kubectl apply`, and then ./roll-out.
#
# The access file is in the ConfigMap `lockd`, and the certificates are in the Secret `lockd-tls`. The servers reload
# both when they change. Each pod can read the keys of all three servers.
#
# Clients reach any ready server at lockd.NAMESPACE.svc, and a single one at lockd-0.lockd-peers.NAMESPACE.svc. The
# certificates also have the shorter and the full forms of these names. To add a name, run
# `lockd certs --renew --host NAME`, and update the Secret.
#
# The names by which the servers find each other. They must resolve before a server is ready, since none
# becomes ready without the others.
apiVersion: v1
kind: Service
metadata:
  name: lockd-peers
  labels: {app.kubernetes.io/name: lockd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: lockd}
  ports:
    - {name: peer, port: 7101, targetPort: peer}
    - {name: client, port: 7201, targetPort: client}
---
# One address for clients, in front of the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: lockd
  labels: {app.kubernetes.io/name: lockd}
spec:
  selector: {app.kubernetes.io/name: lockd}
  ports:
    - {name: client, port: 7201, targetPort: client}
    - {name: redis, port: 6379, targetPort: redis}
    - {name: zookeeper, port: 2181, targetPort: zookeeper}
    - {name: https, port: 7280, targetPort: https}  # also for the clients of etcd and Consul
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lockd
spec:
  maxUnavailable: 1
  # By default, no running pod can be evicted while two are not ready, so ./roll-out could not deliver a fix to them.
  # This field needs Kubernetes 1.27.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: lockd}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lockd
spec:
  # Scaling this changes no members. A further pod needs a certificate below and `lockd join`, and one that is
  # to go needs `lockctl member remove` first: see docs/operate/members.md.
  replicas: 3
  serviceName: lockd-peers
  # By default, the second pod would wait until the first is ready, which needs the second.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update deletes a pod although another one is down, and heeds no disruption budget.
  # ./roll-out replaces the pods instead.
  updateStrategy: {type: OnDelete, rollingUpdate: null}  # null removes what an earlier `apply` has left
  selector:
    matchLabels: {app.kubernetes.io/name: lockd}
  template:
    metadata:
      labels: {app.kubernetes.io/name: lockd}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7201
        runAsGroup: 7201
        fsGroup: 7201
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: lockd}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: lockd}
      initContainers:
        # A pod cannot tell a new volume from one that took the place of a lost one. With an empty disk under
        # its old id, a server would have forgotten its votes, and a lock could get two holders [N1]. So no pod
        # makes its own disk: first-start or `lockd join` does, in this container. `flock` waits until that has ended.
        - name: wait-for-disk
          image: quorate-lockd
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              has_disk() { [ -e /var/lib/lockd/data/identity ] && [ ! -e /var/lib/lockd/data/removed ]; }
              has_disk && exit
              echo "This volume has no disk of a member. If the cluster is new, first-start will make it."
              echo "If not, a disk was lost or removed: do not run lockd init, and read docs/operate/members.md."
              until has_disk; do sleep 1; done
              flock /var/lib/lockd/data sleep 1
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/lockd}
            - {name: config, mountPath: /etc/lockd/config, readOnly: true}
            - {name: tls, mountPath: /etc/lockd/tls, readOnly: true}
            - {name: scratch, mountPath: /tmp}
      containers:
        - name: lockd
          image: quorate-lockd
          imagePullPolicy: IfNotPresent
          args:
            - run
            - --cluster=/etc/lockd/config/cluster.json
            - --dir=/var/lib/lockd/data
            - --tls=/etc/lockd/tls/$(POD_NAME)
            - --access=/etc/lockd/config/access.json
            - --audit=/dev/stdout
            - --listen-peer=[::]:7101
            - --listen-client=[::]:7201
            - --redis=[::]:6379
            - --zookeeper=[::]:2181
            - --http=[::]:7280
            # Kubernetes would start a process that ends again and again.
            - --stay-if-removed
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: peer, containerPort: 7101}
            - {name: client, containerPort: 7201}
            - {name: redis, containerPort: 6379}
            - {name: zookeeper, containerPort: 2181}
            - {name: https, containerPort: 7280}
          # The ports open when the log is checked and replayed. Only readiness depends on the other servers:
          # a restart does not bring a lost majority back.
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # Any answer will do, and so will a connection that the server closes. httpGet would restart a server
          # whose port is full of clients. tcpSocket would pass a frozen one, since the kernel accepts for it.
          livenessProbe:
            exec:
              command:
                - bash
                - -c
                - |
                  trap '' PIPE
                  exec 3<>/dev/tcp/127.0.0.1/7280 || exit 1
                  printf 'GET /livez HTTP/1.0\r\n\r\n' >&3
                  read -r -t 4 <&3
                  [ $? -le 128 ]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # No limit on the processor: a throttled leader misses its heartbeats.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # Without subPath, so that new certificates and rules reach the running server.
          volumeMounts:
            - {name: data, mountPath: /var/lib/lockd}
            - {name: config, mountPath: /etc/lockd/config, readOnly: true}
            - {name: tls, mountPath: /etc/lockd/tls, readOnly: true}
            - {name: scratch, mountPath: /tmp}
      volumes:
        # `lockd doctor`, `salvage` and `join` read the log through a folder in /tmp.
        - name: scratch
          emptyDir: {}
        - name: config
          configMap: {name: lockd}
        - name: tls
          secret:
            secretName: lockd-tls
            defaultMode: 0440
            items:
              - {key: ca.crt, path: lockd-0/ca.crt}
              - {key: lockd-0.crt, path: lockd-0/tls.crt}
              - {key: lockd-0.key, path: lockd-0/tls.key}
              - {key: ca.crt, path: lockd-1/ca.crt}
              - {key: lockd-1.crt, path: lockd-1/tls.crt}
              - {key: lockd-1.key, path: lockd-1/tls.key}
              - {key: ca.crt, path: lockd-2/ca.crt}
              - {key: lockd-2.crt, path: lockd-2/tls.crt}
              - {key: lockd-2.key, path: lockd-2/tls.key}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        # Room for a log that cannot be cut (--log-max, 16 GiB), and for snapshots.
        resources:
          requests: {storage: 20Gi}
