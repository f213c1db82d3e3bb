/** Texts that the commands which create or clone a guest share. */
export const newGuestEn = {
  bridgesUnknown: 'Node {node} shows no bridge to Quorum. If it has no {bridge}, the guest cannot start.',
  source: 'Source',
  clone: 'Clone',
  linked: 'linked: ready in seconds, always needs the template',
  full: 'full: copies all data, independent of the source',
  copies: 'Data to copy',
  login: 'Log in',
  noAddress:
    'It has reported no IP address within a minute. Look for {name} in your DHCP server, or set one: `vm nic set {vmid} ip:ADDRESS gateway:ADDRESS`',
  onlyStartLeft: 'It is complete. If it is not running: `vm start {vmid}`',
} as const

/** Refusals about finding, creating and cloning guests. */
export const newGuestErrorsEn = {
  'guest-names-unknown': {
    says: 'The names of the guests on {nodes} (offline or not answering) are unknown, so "{given}" may be one of them. Their VMIDs: {vmids}. No other guest has this name.',
    hint: 'why {node}',
  },
  'guest-names-unknown-near': {
    says: 'Did you mean {near}? "{given}" may also be a guest on {nodes} (offline or not answering), whose names are unknown. Their VMIDs: {vmids}.',
    hint: 'vm list',
  },
  'guests-unread': {
    says: 'These guests may use {what}, and cannot be read while their node does not answer: {guests}. Nothing was changed.',
    hint: 'why {node}',
  },
  'unknown-vmids': {
    says: 'vmids: names guests that this command cannot find: {vmids}. Nothing was done.',
    hint: '{group} list',
  },
  'template-in-vmids': {
    says: 'vmids: names templates, which cannot be selected: {vmids}. Nothing was done.',
    hint: '{group} list',
  },
  'stopped-after-start': { says: 'The guest was started and has stopped again.', hint: 'why {vmid}' },
  'clone-of-node-path': {
    says: 'Proxmox cannot clone {source}: {key} is a folder or device of its node ({path}).',
    hint: 'vm show {source}',
  },
  'clone-to-local-storage': {
    says: 'Proxmox clones to another node only onto shared storage, and {storage} is not shared.',
    hint: 'storage list node:{node}',
  },
  'not-a-template': {
    says: '{source} is not a template, and only templates have linked clones.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'no-links': {
    says: 'Storage {storage} ({type}) does not support linked clones of {source}.',
    hint: 'vm clone {source} name:{new} full:true',
  },
  'linked-stays': {
    says: 'A linked clone uses the storage of its template. Only full clones can use another one.',
    hint: 'vm clone {source} name:{new} storage:{storage} full:true',
  },
  'not-on-target': { says: 'Node {node} cannot reach storage {storage}.', hint: 'storage list node:{node}' },
  'raw-disk-without-snapshots': {
    says: 'On {storage} only qcow2 images support snapshots. These disks have another format: {disks}. They can be converted in place, one by one; a TPM state only while the VM is stopped.',
    hint: '`vm disk move {vmid} disk:{disk} storage:{storage} format:qcow2`, or instead of a snapshot: `backup run {vmid}`',
    button: 'Convert the disk',
  },
} as const
