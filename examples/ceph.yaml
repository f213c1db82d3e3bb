# From three single hosts to a VM under HA on Ceph, without a disk array. The hosts must be under `hosts:` in quorum.yaml.
# Try it in `npm run lab -- --scenario azuay`: `/pve blueprint plan ceph`, then `/pve blueprint apply ceph`.
cluster: { name: pvecluster, first: pve1, join: [pve2, pve3], link0: 172.16.1.0/24 }

storage:
  # `sdb` is that disk on every node, `pve1:sdb` on one. They must be empty. Without `disks`, Ceph takes all empty disks.
  - { id: vms, type: ceph, disks: [sdb] }

guests:
  - { id: 600, name: app, preset: linux, node: pve3, cores: 2, memory: 2G, disk: vms:32G }

ha:
  guests:
    - { guest: 600, state: started }
