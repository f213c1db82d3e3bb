/** Messages about unattended installations. */
export const installEn = {
  served: 'Installation of {host} started: disk {disk} is being erased',
  servedText: 'The host at {from} fetched its answer file with the right token, DMI serial and MAC.',
  refused: 'Answer file for {host} refused ({count})',
  misfit: 'The installer of {host} does not support its answer file',
  why: {
    'wrong-machine': 'Another host asked with the right token: DMI serial {serial}, MAC {macs}, from {from}.',
    'served-before': 'The host has already fetched it. Another request came from {from}.',
    'installer-too-old':
      'Its installation medium has Proxmox VE {release}, which does not support password hashes. Use {oldest} or newer. The host may ask again.',
    'answer-misfit': 'Its installer does not support: {place}. Nothing was sent. The host may ask again.',
    'no-window': 'No installation is planned for {host}. The request came from {from}.',
  },
  again: 'To allow another request: `node prepare {host} open:30m`',
  done: '{host} is installed',
  doneText: 'After its first boot it answers at {address}. Next step: `node check`, then `cluster join {host}`',
}
