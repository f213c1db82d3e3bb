# The site of the thesis: three servers, a NAS for images, a disk array over iSCSI, and one machine that survives the
# loss of its server. `/pve blueprint plan azuay` shows what is still to do; `/pve blueprint apply azuay` does it, and
# `/pve blueprint validate azuay` proves it. In the lab: `npm run lab -- --scenario azuay`.
cluster: { name: pvecluster, first: pve1, join: [pve2, pve3], link0: 172.16.1.0/24 }

storage:
  - { id: NASAccess, type: nfs, server: 172.16.1.20, export: /volume1/NASAccess, content: [iso, vztmpl, backup] }
  - { id: array, type: iscsi, portal: 172.16.1.30, target: "iqn.2001-05.com.example:array.lun0", content: [none] }
  # The volume group vg_array exists on the array already, so nothing is written to the LUN. A new group erases its LUN:
  # that needs `wipe: true`, and the approval of another person.
  - id: Storage
    type: lvm
    base: array:0.0.0.scsi-36001405c0ffee000000000000000000
    vg: vg_array
    shared: true
    wipe: false
    content: [images, rootdir]

downloads:
  - to: NASAccess
    url: https://cdimage.debian.org/cdimage/archive/12.5.0/amd64/iso-cd/debian-12.5.0-amd64-netinst.iso
    name: debian-12.5.0-amd64-netinst.iso
    checksum: 013f5b44670d81280b5b1bc02455842b250df2f0c6763398feb69af1a805a14f

guests:
  - id: 100
    name: Win11
    preset: windows-11
    node: pve1
    cores: 2
    memory: 12G
    disk: Storage:1T
    iso: NASAccess:iso/Win11.iso

ha:
  prefer: { grupoHA: { pve1: 3, pve2: 2, pve3: 1 } }
  guests:
    - { guest: 100, prefer: grupoHA, maxRestart: 1, maxRelocate: 1, state: started }

# Run by `blueprint validate`, with an approval of its own; `blueprint apply` never breaks anything on purpose.
validate:
  - { drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }
