/** The texts that the commands and workers for backups share. */
export const backupsEn = {
  damaged: 'verification failed',
  ofEarlierGuest: 'This backup is of a deleted guest that had VMID {vmid}, not of {guest}.',
  isDamaged: 'This backup failed its verification on the backup server. It may not be restorable.',
  skippedDamaged: 'The newer backup {id} failed its verification, so this older one is used.',
  configUnread:
    'The settings in the backup could not be read. Bind mounts, devices and lxc.* lines may not be restored.',
  needsRoot:
    'Only root@pam can restore {keys}. The job waits for a worker that was started with --root. With --explain you get the line for a shell.',
  withoutRoot: 'To restore without them, add root:false.',
  leftOut: 'Left out, since only root@pam can restore them: {keys}.',
  otherHardware: 'The guest in this backup has other MAC addresses. It may be a deleted guest that had VMID {vmid}.',
  sharesDevices: 'The copy uses the same {keys} as the original.',
  notStarted: 'The copy will not be started: it would use the same {keys} as the original.',
  emptyMounts: 'These mount points are not in the backup and will be empty: {keys}.',
  notRestored: 'These settings of the backup were not restored: {keys}.',
}

export const backupErrorsEn = {
  'another-snapshot': {
    says: 'This was about an earlier snapshot {snapshot}. The one that has this name now is newer. Nothing was done.',
    hint: 'vm snapshots {vmid}',
  },
  'ambiguous-backup': { says: '"{given}" matches {count} backups of {vmid}: {ids}', hint: 'backup list {vmid}' },
  'restore-needs-root': {
    says: 'Only root@pam can restore a VM with {keys}.',
    hint: 'backup restore {vmid} backup:{id} --explain   # shows the line to run as root',
  },
  'overwrite-with-other-guest': {
    says: 'This backup is of a deleted guest that had VMID {vmid}. It cannot replace {guest}.',
    hint: 'backup restore {vmid} backup:{id}   # as a copy',
  },
  'no-shared-snapshot-storage': {
    says: 'Disk {disk} on {storage} does not support snapshots, and no shared storage does. On a local one, HA could not recover the guest.',
    hint: 'backup run {vmid}',
    button: 'Back up instead',
  },
  'restore-second-factor': {
    says: 'root@pam has a second factor, so Quorum cannot log in. Nothing was changed.',
    hint: 'backup restore {vmid} backup:{id} --explain   # shows the line to run as root',
  },
} as const
