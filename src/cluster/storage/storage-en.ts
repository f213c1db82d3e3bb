/** Texts about storages that several commands share. */
export const storageEn = {
  active: 'active',
  room: 'active, {free} of {total} free',
  inactive: 'NOT available: {line}',
  unsaid: 'Proxmox gives no reason',
  offline: 'node offline',
  disabled: 'disabled',
  warns: 'Node {node} cannot use {storage}: {line}. Guests with a disk or ISO image there cannot start on {node}.',
  full: '{storage} is full: {free} of {total} free on {node}. Delete something: storage contents {storage}',
  allReach: 'available on every node',
  onlyReach: 'available on {nodes}',
  someReach: 'available on {count} of {all} nodes',
  risks: {
    local: '{storage} is not shared. If {node} fails, HA cannot recover {guests} on another node.',
    unreplicated:
      'No replica of {guests} is known on {nodes}. Without one, HA cannot start a guest from {storage} there.',
    limited: '{storage} is not available on {nodes}, where HA may start {guests}. They would fail there. See: ha rules',
    unreached: '{nodes} cannot use {storage} now. HA may start {guests} there, and they would fail.',
    single:
      'The ZFS pool {pool} on {node} has one disk and no redundancy: if the disk fails, all data on {storage} is lost.',
    striped:
      'The ZFS pool {pool} on {node} is striped over {count} disks (RAID 0): if one fails, all data on {storage} is lost.',
    degraded: 'The ZFS pool {pool} on {node} is {state}: a disk is missing or faulty. See: node check {node}',
    spanned:
      'The volume group {vg} on {node} spans {count} disks without redundancy: if one fails, {storage} is lost, unless each disk is a RAID. Disks: {disks}',
    unlooked: 'The disk redundancy of {storage} could not be read on {nodes}.',
  },
}

export const storageErrorsEn = {
  'no-such-base': {
    says: '{base} is not a LUN: no iSCSI storage is called "{array}".',
    hint: 'storage add {array} type:iscsi portal:ADDRESS target:IQN',
  },
  'no-such-lun': { says: '{array} has no LUN {base}. Available: {luns}.', hint: 'storage contents {array}' },
  'lun-not-proved': {
    says: 'The LUN {base} ({size}) may contain data. Proxmox would overwrite its first sector, so nothing was changed.',
    hint: '{line} wipe:true   # only if its data can be lost; another person must approve',
  },
  'lun-in-use': { says: 'Storage {storage} already uses the LUN {base}.', hint: 'storage list' },
  'vg-elsewhere': {
    says: 'A volume group {vg} already exists, and it may be on another disk than {base} ({size}). Proxmox would overwrite the first sector of that LUN and then fail, so nothing was changed.',
    hint: 'pvs -o pv_name,vg_name,pv_size   # in a shell on a node: shows the disk of {vg}; or choose another vg:',
  },
  'lun-of-another': {
    says: 'The LUN {base} ({size}) seems to contain the volume group {other}, not {vg}. Nothing was changed.',
    hint: 'pvs -o pv_name,vg_name,pv_size   # in a shell on a node; to use {other}: vg:{other}',
  },
  'storage-used': {
    says: 'Guests have disks or CD-ROMs on {storage}: {guests}.',
    hint: 'Move the disks or eject the CD-ROMs first: storage contents {storage}',
  },
  'storage-gone': { says: 'Storage {id} does not exist any more.', hint: 'storage list' },
  'storage-other': {
    says: 'Somebody has added or changed storage {id} ({type}) since this job was planned. Nothing was changed.',
    hint: 'storage show {id}',
  },
  'unknown-content': { says: 'Unknown content type: {given}.', hint: 'One or more of: {contents}' },
  'storage-not-online': {
    says: 'The storage server does not answer.',
    hint: 'Check that it is on and that the node can reach it, then try again',
  },
  'mount-refused': {
    says: 'The storage server does not allow this node to mount it.',
    hint: 'Allow the addresses of all nodes on the server, then try again',
  },
  'storage-login': {
    says: 'The storage server refused the user name or password.',
    hint: 'Check them on the server, then try again: you are asked for the password',
  },
  'no-datastore': {
    says: 'The backup server has no datastore {datastore}, or this user has no access to it.',
    hint: 'proxmox-backup-manager datastore list   # on the backup server; the user needs DatastoreBackup on /datastore/{datastore}',
  },
  'storage-fingerprint': {
    says: 'The certificate of the backup server does not match the fingerprint.',
    hint: 'proxmox-backup-manager cert info   # on the backup server; then try again with fingerprint:',
  },
  'no-volume-group': { says: 'The node has no volume group {vg}.', hint: 'node check   # a disk may be missing' },
  'no-zfs-pool': {
    says: 'The node has no ZFS pool {pool}.',
    hint: 'zpool import   # in a shell on the node: lists pools that are not imported',
  },
  'no-folder': {
    says: 'The directory {path} does not exist on the node, or its mount does not answer.',
    hint: 'ls -ld {path}   # in a shell on the node',
  },
  'no-export': {
    says: '{server} does not export {wanted}. Available: {there}.',
    hint: 'storage add {id} type:nfs server:{server} export:{first}',
  },
  'no-target': {
    says: '{server} has no target {wanted}. Available: {there}.',
    hint: 'storage add {id} type:iscsi portal:{server} target:{first}',
  },
  'no-group': {
    says: 'Node {server} has no volume group {wanted}. Available: {there}.',
    hint: 'storage add {id} type:lvm vg:{first}',
  },
  'no-pool': {
    says: 'Node {server} has no ZFS pool {wanted}. Available: {there}.',
    hint: 'storage add {id} type:zfspool pool:{first}',
  },
  'no-thin-pool': {
    says: 'Volume group {vg} on {server} has no thin pool {wanted}. Available: {there}.',
    hint: 'storage add {id} type:lvmthin vg:{vg} thinpool:{first}',
  },
  'no-share': {
    says: '{server} has no share {wanted}. Available: {there}.',
    hint: 'storage add {id} type:cifs server:{server} share:{first}',
  },
  'no-storage': { says: 'Cluster {cluster} has no storage "{given}". Available: {storages}.', hint: 'storage list' },
  'storage-of-kind': {
    says: 'storage: is only valid with kind:storage, not with kind:{kind}.',
    hint: 'drill plan {node} kind:storage storage:{storage}',
  },
  'no-storage-near': { says: 'Cluster {cluster} has no storage "{given}". Did you mean {near}?', hint: 'storage list' },
  'iso-elsewhere': {
    says: 'Node {node} does not reach the ISO image {given}. It is available on: {nodes}.',
    hint: 'Choose that node: node:{first}',
  },
  'no-such-iso': { says: 'Node {node} has no ISO image "{given}".', hint: 'storage contents' },
  'no-such-iso-near': {
    says: 'Node {node} has no ISO image "{given}". Did you mean {near}?',
    hint: 'storage contents',
  },
  'volume-of-guest': {
    says: '{volid} belongs to {name} ({vmid}) on {node}{drive}.',
    hint: 'vm show {vmid}   # detach the disk there first; or: vm delete {vmid}',
  },
  'volume-used': {
    says: '{volid} is in a CD-ROM drive: {guests}. These guests could not start without it.',
    hint: 'vm cdrom {vmid} eject drive:{drive}   # then try again',
  },
  'volume-linked': { says: 'Linked clones use this disk, so it cannot be deleted.', hint: 'vm list' },
  'volume-protected': {
    says: 'This backup is protected, so it cannot be deleted.',
    hint: 'storage delete {storage}:{volume} unprotect:true   # only if it can be lost',
  },
  'content-not-taken': { says: 'This type of storage does not support {content}.', hint: 'storage list' },
  'vg-of-another': {
    says: 'The disk already belongs to the volume group {vg}. Nothing was changed.',
    hint: 'storage contents   # choose another LUN, or use vg:{vg}',
  },
  'storage-base-used': {
    says: 'Another storage uses this one as its base, so it cannot be removed.',
    hint: 'storage list',
  },
  'url-secret': {
    says: 'The URL contains a user name or password. Everybody in this channel can read it.',
    hint: 'Use a URL without it, and change that password',
  },
  'url-local': {
    says: '{host} is a local address of the node. Files cannot be downloaded from there.',
    hint: 'storage download https://…',
  },
  'checksum-mismatch': {
    says: 'The checksum of the downloaded file is wrong, so Proxmox deleted it.',
    hint: "Compare the checksum and the URL with the publisher's page",
  },
  'download-failed': {
    says: 'The node could not download the URL: it does not exist, or the node cannot reach it.',
    hint: 'job log {job}',
  },
}
