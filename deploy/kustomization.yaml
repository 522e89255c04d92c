# kubectl apply --kustomize deploy
# Remove any resources that you do not need.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcdmark
resources:
  - namespace.yaml
  - rbac.yaml
  - probe.yaml
  - watch.yaml
  # With the Prometheus operator:
  # - prometheus.yaml
# The manifests target kubeadm. For another distribution, add its component: k3s, rke2, openshift or talos.
components: []
# A release's manifests pull its image. These pull none: to use your registry, set newName and add the pull component.
images:
  - name: etcdmark
    newName: etcdmark
    newTag: latest
