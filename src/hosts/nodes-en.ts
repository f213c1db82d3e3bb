import type { Topic } from './node-check.ts'

interface Wanted {
  name: string
  minimum: string
  optimal: string
}

const topics: Record<Topic, Wanted> = {
  reach: { name: 'Online', minimum: 'yes', optimal: 'yes' },
  architecture: { name: 'Architecture', minimum: '64-bit (x86_64)', optimal: 'Intel EM64T or AMD64' },
  virtualization: { name: 'Virtualization', minimum: 'Intel VT or AMD-V', optimal: 'Intel VT or AMD-V' },
  passthrough: { name: 'PCI passthrough', minimum: '–', optimal: 'VT-d or AMD-Vi' },
  memory: {
    name: 'Memory',
    minimum: '1 GB',
    optimal: '2 GB plus 1 GB for each TB of Ceph or ZFS, in addition to the guests',
  },
  'boot-disk': {
    name: 'Boot disk',
    minimum: '32 GB, no USB stick',
    optimal: 'RAID with a protected cache, or a mirror',
  },
  disks: { name: 'Disks', minimum: 'HDD or SSD', optimal: 'SSD' },
  cards: { name: 'Network cards', minimum: '1', optimal: '2, one of them for storage' },
  address: { name: 'IP address', minimum: 'all in one network', optimal: 'all in one network' },
  links: { name: 'Corosync links', minimum: '1', optimal: '2' },
  votes: { name: 'Nodes and votes', minimum: '3 for high availability', optimal: '3 or more' },
  clock: { name: 'Clock', minimum: 'less than 2 s difference', optimal: 'less than 2 s difference' },
  version: { name: 'Version', minimum: 'the same on all nodes', optimal: 'the same on all nodes' },
  updates: { name: 'Updates', minimum: 'a working repository', optimal: 'a subscription' },
}

/** Results of `node check` that are the same in all languages. */
export const sameFound = {
  machine: '{machine}',
  vmx: 'Intel VT (vmx)',
  svm: 'AMD-V (svm)',
  'boot-disk': '{disks} ({kind}, {size})',
  disks: '{count}: {kinds}',
  address: '{address}',
  links: '{links}',
  version: '{version}',
  'test-repository': '{repositories}',
}

/** Texts of the `node` commands. */
export const hostsEn = {
  topics,
  labels: { topic: 'Check', result: 'Result', found: 'Found', wanted: 'Minimum / recommended', todo: 'What to do' },
  all: 'all',
  rootPassword: "root's password of {host}",
  found: {
    ...sameFound,
    'online-alone': 'yes, in no cluster',
    unseen: 'not measured',
    'no-entry': 'root login failed',
    'other-certificate': 'shows another certificate than quorum.yaml has',
    'other-host': 'another host answers at its address',
    unread: 'unknown',
    online: 'yes',
    offline: 'OFFLINE',
    'no-virtualization': 'none',
    iommu: 'on',
    'no-iommu': 'off or not available',
    memory: '{total}, {promised} of it for running guests',
    'disk-failing': '{disk} is FAILING',
    'disk-worn': '{disk} has {left} % of its life left',
    cards: '{count}, {up} connected',
    votes: '{nodes} nodes, {votes} votes',
    'in-step': 'no difference',
    ahead: '{seconds} s ahead',
    behind: '{seconds} s behind',
    enterprise: 'subscription, {repositories}',
    'enterprise-unpaid': '{repositories} without a subscription: updates fail',
    unpaid: 'no subscription, {repositories}',
    'no-repository': 'no Proxmox repository',
  },
  todo: {
    'root-worker': 'Start a worker that has its root password: quorum worker --root',
    'host-password': 'Check `password:` of {node} under `hosts:` in quorum.yaml. root must have no second factor.',
    'host-certificate':
      'If it was installed again, put its new fingerprint under `hosts:` in quorum.yaml. To see it, on {node}: pvenode cert info',
    'host-endpoint': 'Correct `endpoint:` of {node} under `hosts:` in quorum.yaml.',
    'switch-on': 'Power it on: node wake {node}',
    'other-host': 'Use another server: Proxmox VE runs on 64-bit Intel and AMD only.',
    bios: 'Enable VT-x or AMD-V (SVM) in its BIOS. VMs cannot run without it.',
    nested: 'This node is a VM itself. Enable nested virtualization on its host.',
    iommu: 'Only needed for PCI passthrough: enable VT-d or AMD-Vi in its BIOS.',
    memory: 'Add memory: Proxmox VE itself needs more.',
    'memory-left': 'Little memory is left for the node itself (recommended: {wanted}). Add memory or migrate guests.',
    'boot-usb': 'Install on a disk: USB sticks wear out soon.',
    'boot-small': 'Use a disk of 32 GB or more: logs and updates fill this one.',
    'boot-single': 'Proxmox sees one disk. It cannot see whether a RAID controller is behind it.',
    replace: 'Replace it before it fails. First: node drain {node}',
    ssd: 'SSDs are much faster when several guests run.',
    card: 'Add a network card.',
    'second-card': 'Add a second card, so that storage and guest traffic are separate.',
    'one-range': 'Put all nodes in one network, for corosync and migration: node network',
    'second-link':
      'Add a second link, so that quorum survives the failure of a switch: pvecm(1), "Adding Redundant Links".',
    qdevice: 'The QDevice is not connected, so its vote is missing. On a node: corosync-qdevice-tool -s',
    'third-node': 'Add a third node or a QDevice: with two nodes, the failure of one loses quorum.',
    chrony: 'Correct its clock: node sync-time {node}',
    'same-version': 'Update all nodes to the same version: node update-check',
    'no-subscription': 'Without a subscription: node set {node} repository:no-subscription',
    'no-test': 'Do not use the test repository in production.',
  },
  /** Replaces `todo` for a host that has not joined, since commands cannot change it. */
  todoBeforeJoin: {
    chrony: 'On the host: systemctl restart chrony',
    'no-subscription': 'After it has joined: node set {node} repository:no-subscription',
  },
  power: {
    titles: { shutdown: 'Shut down node {node}', reboot: 'Reboot node {node}' },
    votes: 'Votes',
    votesAre: '{before} → {after} of {expected}, {needed} needed',
    policy: 'Shutdown policy',
    quorumLost: 'Quorum will be LOST: the cluster becomes read-only and HA recovers nothing.',
    lastMargin: 'One more failure then loses quorum.',
    outside: 'Not managed by HA, will stop: {guests}',
    lives: 'Quorum itself runs on this node ({what}). It stops too and cannot power anything on again.',
    noWake:
      'The node has no Wake-on-LAN address, so `node wake {node}` cannot power it on. To add it now: node set {node} wakeonlan:MAC',
    lone: 'The node is in no cluster, so no other node can confirm that it is back.',
    clickSelect: 'Select node {node} in the tree on the left',
    click: {
      shutdown: 'Click "Shutdown" at the top right, and confirm',
      reboot: 'Click "Reboot" at the top right, and confirm',
    },
  },
  drained: 'Node {node} is drained. To use it again: node undrain {node}',
  drainedState: '{state}, drained',
  stays: {
    template: 'it is a template',
    'local-disk': '{key} is on local storage. To copy it too: node drain {node} local:true',
    cdrom: 'its CD-ROM {key} is not available on other nodes. First: vm cdrom {guest} eject',
    storage: '{key} is on a storage that other nodes do not have',
    'host-file': '{key} is a file on this node',
    passthrough: '{key} is a device of this node',
    snapshots: '{key} is on local storage and has snapshots, which cannot be copied. See: vm snapshots {guest}',
    cpu: 'its CPU type is host, and the other nodes lack features of this CPU',
    rule: 'a strict affinity rule allows no other node',
    error: 'it is in the HA state error',
    disarmed: 'HA is disarmed',
    'not-taken': 'HA does not manage it yet',
    'no-node': 'no other node can run it',
  },
}
