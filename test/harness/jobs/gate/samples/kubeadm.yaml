apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.4
controlPlaneEndpoint: api.example:6443 # unchecked
apiServer:
  extraArgs:
    - name: event-ttl
      value: 1h
etcd:
  local:
    dataDir: /mnt/etcd
    imageTag: 3.6.16-0
    serverCertSANs:
      - a.example # unchecked
    extraArgs:
      - name: max-wals
        value: '3'
    extraEnvs:
      - name: GOGC
        value: '50'
---
kind: KubeletConfiguration
cpuManagerPolicy: static
maxPods: 200 # outside
