/** Explanations of what Proxmox refuses about Ceph. */
export const cephRefusalsEn = {
  'pve-ceph-not-installed': { says: 'Ceph is not installed on that node.', hint: 'ceph plan' },
  'pve-ceph-not-initialized': { says: 'Ceph is installed, but not set up yet.', hint: 'ceph setup' },
  'pve-ceph-no-monitor': { says: 'Ceph has no monitor yet.', hint: 'ceph setup' },
  'pve-ceph-no-answer': {
    says: 'Ceph does not answer. Its monitors may be electing a leader, which takes seconds, or it lacks a majority of monitors or an active manager.',
    hint: 'ceph status',
  },
  'pve-ceph-no-address': {
    says: "{node} has no active address in Ceph's network {network}.",
    hint: 'node network {node}',
  },
  'pve-ceph-several-addresses': {
    says: '{node} has several addresses in {network}, and a monitor needs exactly one.',
    hint: 'node network {node}',
  },
  'pve-ceph-wrong-address': {
    says: "{address} is not an active address of {node} in Ceph's network.",
    hint: 'node network {node}',
  },
  'pve-ceph-monitor-exists': {
    says: 'A monitor with that address or name already exists. One per node is enough.',
    hint: 'ceph status',
  },
  'pve-ceph-last-monitor': {
    says: 'That is the last monitor, and Ceph cannot work without one.',
    hint: 'ceph setup   # adds the missing monitors',
  },
  'pve-ceph-service-exists': {
    says: 'The node already has that Ceph service, or the remains of an earlier one.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-service': {
    says: 'The node does not have that Ceph service. It may be on another node.',
    hint: 'ceph status',
  },
  'pve-ceph-service-failed': { says: 'The service {unit} failed, or is not on that node.', hint: 'ceph status' },
  'pve-ceph-unhealthy': {
    says: "Proxmox does not restart Ceph's services while Ceph has problems.",
    hint: 'ceph status',
  },
  'pve-ceph-no-such-disk': {
    says: 'The node has no usable disk at that path. A path looks like /dev/sdb.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-disk-in-use': {
    says: '{disk} is in use: it has partitions, a file system, LVM or an OSD.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-wipe-failed': {
    says: '{disk} could not be wiped. Something still uses it, or it is faulty.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-unsuited-db-disk': {
    says: "The disk for the OSD's database or log is too small, or is used for something else.",
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-volume-failed': {
    says: 'Ceph could not prepare or clean the disk. It may be faulty, or hold the remains of an OSD.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-no-such-osd': { says: 'Ceph has no OSD with that number.', hint: 'ceph status' },
  'pve-ceph-osd-elsewhere': {
    says: '{osd} is not on {node}: it is on another node, or does not exist.',
    hint: 'ceph status',
  },
  'pve-ceph-osd-without-lvm': {
    says: 'The node has no LVM volume for osd.{id}. Its disk is missing, or it was created without LVM.',
    hint: 'ceph status',
  },
  'pve-ceph-osd-in': {
    says: 'Ceph still places data on that OSD. It must be out and stopped before it is destroyed.',
    hint: 'help ceph osd replace',
  },
  'pve-ceph-osd-up': {
    says: 'That OSD is still running. It must be stopped before it is destroyed.',
    hint: 'help ceph osd replace',
  },
  'pve-ceph-storage-name': {
    says: '{storage} cannot be the name of a storage. Start with a letter, and use letters, digits and hyphens.',
    hint: 'storage list   # shows the names that are taken',
  },
  'pve-ceph-storage-exists': {
    says: 'The pool {pool} exists, but no storage was added for it: there already is one with that name.',
    hint: 'storage show {pool}',
  },
  'pve-ceph-too-many-pgs': {
    says: 'The OSDs cannot carry that many placement groups. The pool needs fewer of them, or Ceph more disks.',
    hint: 'ceph plan   # lists the free disks',
  },
  'pve-ceph-pool-settings': {
    says: 'The pool exists, but Ceph refused these settings: {settings}. size must be at least 2, min_size at most size, and the CRUSH rule must exist.',
    hint: 'ceph status',
  },
  'pve-ceph-no-such-pool': { says: 'Ceph has no pool {pool}.', hint: 'ceph status' },
  'pve-ceph-pool-in-use': {
    says: 'The pool {pool} still holds disks of guests. Move or delete them first.',
    hint: 'storage show {storage}',
  },
  'pve-ceph-fs-no-mds': {
    says: 'A new CephFS needs a metadata server (MDS) on standby, and there is none.',
    hint: 'pveceph mds create   # in a shell on a node',
  },
  'pve-ceph-fs-mds-name': {
    says: 'The name of a metadata server (MDS) cannot start with a digit.',
    hint: 'pveceph mds create --name mds1   # in a shell on a node',
  },
  'pve-ceph-fs-active': {
    says: 'A CephFS cannot be removed while a metadata server (MDS) serves it.',
    hint: 'pveceph stop --service mds   # on each node; this stops every CephFS',
  },
  'pve-ceph-fs-exists': {
    says: 'A CephFS with that name, or one of its pools, already exists.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # in a shell on a node',
  },
  'pve-ceph-fs-unknown': {
    says: 'There is no CephFS {name}.',
    hint: 'pvesh get /nodes/localhost/ceph/fs   # in a shell on a node',
  },
  'pve-ceph-unsupported': {
    says: 'This version of Proxmox does not offer that operation for Ceph.',
    hint: 'ceph status',
  },
  'pve-ceph-refused': { says: 'Ceph itself refused the request.', hint: 'ceph status' },
  'storage-timeout': {
    says: 'The storage or its node did not answer in time. A Ceph pool hangs like this while too few copies of its data are available.',
    hint: 'node list   # for Ceph: `ceph status`',
  },
} as const
