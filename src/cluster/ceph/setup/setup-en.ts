import type { Same } from '../../../core/language.ts'

export type SetupTexts = Same<typeof cephSetupEn>

export const cephSetupEn = {
  args: {
    disks: 'Disks to use: pve1:sdb,pve2:sdc, or sdb for that disk on each node. Default: all empty ones',
    nodes: 'Nodes to use: pve1,pve2,pve3. Default: all',
    network: 'Network for Ceph: 10.10.0.0/24. Default: one that all nodes have, if possible without corosync',
  },
  fields: {
    space: 'Usable space',
    nodeLoss: 'If a node fails',
    diskLoss: 'If a disk fails',
    memory: 'Memory (1 GiB per TiB, plus 4 GiB per OSD)',
    network: 'Network',
  },
  diskStates: {
    empty: 'empty',
    'has-data': 'has partitions or data',
    osd: 'is an OSD',
    'in-use': 'in use',
    failing: 'unsuited: failing or worn out',
    usb: 'unsuited: USB',
    small: 'unsuited: under 5 GiB',
    shared: 'unsuited: several nodes see it',
  },
  space: '{usable} with 3 copies ({raw} raw), of which Ceph reserves 5 %. Stay below {limit}.',
  recovers: 'No data is lost. Ceph restores the third copy by itself if it stores less than {size}.',
  mayLackCopies: 'Data may be at risk: an OSD is down, or a pool has fewer than 3 copies. See `ceph status`.',
  dependsOnPools: 'That depends on the pools and their CRUSH rules. The command impact says it for each node.',
  staysDegraded:
    'No data is lost, but only 2 copies remain until it is back or replaced. A second failure stops the disks of guests.',
  memory: '{node}: needs {needed}, has {spare} to spare',
  speeds: {
    fast: 'Each node has a card for 10 Gbit/s or more, which is enough. Check that this network uses it: Proxmox does not report link speeds.',
    slow: 'Too slow: at 1 Gbit/s, restoring 1 TiB takes at least 2.4 hours and slows all guests.',
    unknown: 'Speed unknown. Ceph needs 10 Gbit/s; check it with ethtool on the nodes.',
  },
  shortages: {
    nodes: 'Ceph needs at least 3 nodes, not {count}.',
    disks: 'Ceph needs an empty disk on each of 3 nodes. There is none on {nodes}.',
    network: 'Ceph needs 10 Gbit/s, and the network cards of {nodes} are slower.',
    memory: 'Too little memory for Ceph and the running guests on {nodes}.',
  },
  risks: {
    corosync:
      'Corosync also uses {network}: recovery traffic can cost the cluster its quorum. A separate network is safer.',
    customLayout:
      'This Ceph has erasure coding or CRUSH rules of its own. The usable space assumes 3 copies on all disks, and a new OSD goes into the bucket of its node, which not every pool may use.',
    hdd: 'Hard disks (HDD) slow down the whole pool. Use SSDs for the disks of guests.',
    uneven: 'The nodes differ in capacity, so a part of the larger ones stays unused.',
  },
  recommendations: {
    ceph: {
      title: 'Recommended: Ceph',
      why: 'The nodes have the disks and the memory for it. Every write is stored on 3 nodes, so HA can restart a guest anywhere without losing data.',
    },
    array: {
      title: 'Recommended: the shared storage that you have ({arrays})',
      why: 'Your shared storage already allows HA and live migration. If it fails, all guests on it stop.',
    },
    zfs: {
      title: 'Recommended: ZFS with replication',
      why: 'Replication needs only 2 nodes, each with a ZFS pool, and 1 Gbit/s. When a node fails, its guests lose what they wrote since the last replication.',
    },
    cluster: {
      title: 'Recommended: create the cluster first',
      why: 'This host is in no cluster. The disks of other hosts can be checked after they have joined: `help cluster`',
    },
    existing: {
      title: 'Ceph has OSDs already; disks that can be added: {count}',
      why: 'The figures include the existing OSDs.',
    },
  },
  byPaste:
    "No worker has root's password, so the job shows lines to paste in its thread and continues by itself after each.",
  pasteHow: 'Use SSH or the console. Quorum waits 24 hours for the result.',
  takesDisks: 'Ceph overwrites these empty disks:\n{disks}',
  takesNamedDisks:
    'Ceph overwrites the disks {disks}. They are checked after the hosts have joined; the job stops if one has data.',
  takesAllDisks:
    'Ceph overwrites every empty disk that it finds after the hosts have joined. Disks with partitions or data are not touched.',
}

export const cephSetupErrorsEn = {
  'ceph-few-nodes': {
    says: 'Ceph needs at least 3 nodes, not {count}: with fewer, one failure stops all its disks.',
    hint: 'ceph plan',
  },
  'ceph-few-disks': {
    says: 'Ceph needs a disk on each of 3 nodes, and has none for {nodes}. A disk with partitions or data is used only if you name it.',
    hint: 'ceph plan',
  },
  'ceph-node-offline': {
    says: 'Node {node} is offline. Bring it back, or name the others with the argument nodes.',
    hint: 'why {node}',
  },
  'ceph-not-answering': {
    says: 'Ceph does not answer: its monitors have no quorum, or no manager runs.',
    hint: 'ceph status',
  },
  'ceph-unknown-disk': { says: 'There is no disk "{given}". Name whole disks, such as pve1:sdb.', hint: 'ceph plan' },
  'ceph-disk-has-data': {
    says: 'Disk {disk} on {node} has partitions or data, so it was not touched.',
    hint: 'Choose an empty disk (`ceph plan`). If the data can be lost, a setup wipes the disks that you name when you add wipe:yes.',
  },
  'ceph-disk-in-use': {
    says: 'Disk {disk} on {node} is mounted, or belongs to the system, LVM, ZFS, RAID or an OSD. Quorum never wipes such a disk.',
    hint: 'Choose another disk (`ceph plan`), or free this one in Proxmox: {node} → Disks.',
  },
  'ceph-disk-unsuited': { says: 'Disk {disk} on {node} is not suited for Ceph. The plan says why.', hint: 'ceph plan' },
  'ceph-disk-changed': {
    says: 'Disk {disk} on {node} differs from the confirmed plan, so the job stopped.',
    hint: 'ceph plan',
  },
  'ceph-wipe-unnamed': {
    says: 'Only disks that you name are wiped, as in disks:pve1:sdb,pve2:sdb,pve3:sdb.',
    hint: 'ceph plan',
  },
  'ceph-bad-network': { says: '"{given}" is not an IPv4 network such as 10.10.0.0/24.', hint: 'ceph plan' },
  'ceph-other-network': {
    says: 'Ceph already uses the network {network}. Changing it would cut off its monitors.',
    hint: 'ceph plan',
  },
  'ceph-no-network': { says: 'The nodes have no IPv4 network in common.', hint: 'help node network' },
  'ceph-no-address': { says: 'Node {node} has no IPv4 address in {network}.', hint: 'node show {node}' },
  'ceph-several-addresses': {
    says: 'Node {node} has several addresses in {network}; a monitor needs exactly one.',
    hint: 'node show {node}',
  },
  'ceph-no-release': {
    says: 'Node {node} cannot install the Ceph release "{release}". It offers: {releases}.',
    hint: 'help ceph setup',
  },
  'ceph-other-release': {
    says: 'The cluster has Ceph {release} already, and all nodes need the same release. Leave out the argument release.',
    hint: 'help ceph setup',
  },
  'ceph-release-behind': {
    says: 'The cluster has Ceph {release}, which node {node} cannot install. It offers: {releases}.',
    hint: 'Bring all nodes to the same version of Proxmox VE, or upgrade Ceph first. Their versions: `node list`',
  },
  'ceph-bad-name': {
    says: '"{name}" is not a storage name: begin with a letter, and use at least 2 letters or digits.',
    hint: 'help ceph setup',
  },
  'ceph-name-taken': {
    says: 'Another storage or Ceph pool is named {name}. Choose another name.',
    hint: 'storage list',
  },
  'ceph-monitor-outside': {
    says: 'The Ceph monitor on {node} is not in the quorum, so no disk was touched. Check its clock and its ports 3300 and 6789, then repeat the setup.',
    hint: 'journalctl -u ceph-mon@{node}   # in a shell on {node}',
  },
  'ceph-no-result': { says: '{node} does not show the result of `{action}`, so the job stopped.', hint: 'ceph status' },
  'ceph-unknown-osd': { says: 'There is no OSD "{given}". OSDs: {osds}', hint: 'ceph status' },
  'ceph-osd-changed': {
    says: 'Somebody has marked {osd} in again or removed it, so the replacement stopped.',
    hint: 'ceph status',
  },
  'ceph-disk-has-osds': {
    says: 'Disk {disk} carries several OSDs, and Quorum replaces only disks with one.',
    hint: 'Replace it in Proxmox: {node} → Ceph → OSD.',
  },
  'ceph-no-osds': { says: 'This cluster has no Ceph OSDs.', hint: 'ceph plan' },
  'ceph-last-copy': {
    says: '{osd} may hold the last copy of some data, or one that Ceph needs to keep running, so it is not removed. Bring back the OSDs that are down or add empty disks, and wait for the recovery.',
    hint: 'ceph status',
  },
  'ceph-few-copies': {
    says: 'Pool {pool} (size {size}, min_size {minSize}) cannot safely do without {osd}, and no other OSD can take its data. Add an empty disk to {node} first.',
    hint: 'ceph plan',
  },
  'ceph-few-chunks': {
    says: 'The erasure-coded pool {pool} (size {size}, min_size {minSize}) could stop or lose its redundancy without {osd}, and no other OSD can take its chunks. Add an empty disk to {node} first.',
    hint: 'ceph plan',
  },
  'ceph-layout-unknown': { says: '{reason}', hint: 'ceph status' },
  'ceph-osd-unlocated': {
    says: 'It is unknown to which node of the cluster {osd} belongs. Either it has never started, or the node that Quorum connects to has no Ceph and cannot tell.',
    hint: 'Remove it in Proxmox (node → Ceph → OSD), then add the new disk: `ceph setup`',
  },
  'ceph-disk-other-class': {
    says: 'Disk {disk} is of the type {type}, and the pools of {osd} need the device class {deviceClass}.',
    hint: 'ceph plan',
  },
  'ceph-no-room': {
    says: 'Ceph is too full to do without {osd}, so it is not removed. Add an empty disk to {node} first, or delete data.',
    hint: 'ceph status',
  },
  'ceph-disk-too-small': { says: 'Disk {disk} is smaller than {osd} ({size}).', hint: 'ceph plan' },
  'ceph-recovery-paused': {
    says: 'The Ceph flag {flag} is set, so the replacement could not finish.',
    hint: 'ceph status',
  },
  'ceph-recovery-unfinished': {
    says: 'Ceph has not finished copying the data of {osd} after 7 days.',
    hint: 'ceph status',
  },
  'ceph-no-new-disk': {
    says: '{osd} is removed, but no new empty disk appeared on {node} within 7 days. Insert one, then add it.',
    hint: 'ceph setup',
  },
}
