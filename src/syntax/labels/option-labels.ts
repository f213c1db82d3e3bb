/**
 * Formats an argument's options for forms and buttons. For example, `power` is shown as "Power cut".
 *
 * The key `storage` would apply to that option in all commands, while `drill:storage` only applies to commands that
 * start with `drill`.
 */
import type { Language } from '../../core/language.ts'
import type { Entry } from '../catalogue.ts'
import { spellOption } from '../spanish-arguments.ts'
import { capitalize, findWording, type Wordings } from './wording.ts'

const units: Readonly<Record<string, string>> = { m: 'min', h: 'h', d: 'd' }

/**
 * Returns an option's label. Most options aren't in the table, and are just translated and capitalized, with spaces for
 * hyphens.
 */
export function labelOption({ file }: Entry, option: string, language: Language): string {
  // Format a duration such as `30m` as "30 min".
  const [, count, unit] = /^(\d+)([mhd])$/.exec(option) ?? []
  if (unit !== undefined) return `${count} ${units[unit]}`

  return findWording(labels, file, option, language) ?? capitalize(spellOption(option, language).replaceAll('-', ' '))
}

const labels: Wordings = {
  '802.3ad': ['LACP (802.3ad)', 'LACP (802.3ad)'],
  ad: ['Active Directory', 'Active Directory'],
  'almalinux-9': ['AlmaLinux 9', 'AlmaLinux 9'],
  'backup-disks': ['Disks without backup', 'Discos sin respaldo'],
  'balance-alb': ['Balance ALB', 'Balance ALB'],
  'balance-rr': ['Round robin', 'Round robin'],
  'balance-tlb': ['Balance TLB', 'Balance TLB'],
  'balance-xor': ['Balance XOR', 'Balance XOR'],
  'ceph-disk': ['Ceph disk', 'Disco de Ceph'],
  cephfs: ['CephFS', 'CephFS'],
  cifs: ['SMB/CIFS', 'SMB/CIFS'],
  cluster: ['Cluster', 'Clúster'],
  'ctrl-alt-delete': ['Ctrl+Alt+Delete', 'Ctrl+Alt+Supr'],
  'ctrl-c': ['Ctrl+C', 'Ctrl+C'],
  dir: ['Directory', 'Directorio'],
  en: ['English', 'English'],
  es: ['Español', 'Español'],
  false: ['No', 'No'],
  ha: ['HA', 'HA'],
  ide: ['IDE', 'IDE'],
  images: ['VM disks', 'Discos de VM'],
  import: ['Images to import', 'Imágenes para importar'],
  iscsi: ['iSCSI', 'iSCSI'],
  iso: ['ISO image', 'Imagen ISO'],
  json: ['JSON', 'JSON'],
  ldap: ['LDAP', 'LDAP'],
  'ldap+starttls': ['LDAP with STARTTLS', 'LDAP con STARTTLS'],
  ldaps: ['LDAPS', 'LDAPS'],
  lvm: ['LVM', 'LVM'],
  lvmthin: ['LVM-Thin', 'LVM-Thin'],
  moves: ['HA moves guests', 'HA mueve guests'],
  network: ['Network loss', 'Pérdida de red'],
  nfs: ['NFS', 'NFS'],
  'no-ha': ['Not in HA', 'Sin HA'],
  nothing: ['HA moves nothing', 'HA no mueve nada'],
  pbs: ['Proxmox Backup Server', 'Proxmox Backup Server'],
  power: ['Power cut', 'Corte de energía'],
  pve1: ['pve1', 'pve1'],
  pve2: ['pve2', 'pve2'],
  pve3: ['pve3', 'pve3'],
  qcow2: ['QCOW2', 'QCOW2'],
  rbd: ['Ceph RBD', 'Ceph RBD'],
  rootdir: ['Container disks', 'Discos de contenedores'],
  sata: ['SATA', 'SATA'],
  scsi: ['SCSI', 'SCSI'],
  'thesis-windows-11': ['Thesis, Windows 11', 'Tesis, Windows 11'],
  true: ['Yes', 'Sí'],
  'until-back': ['Until it is back', 'Hasta que vuelva'],
  virtio: ['VirtIO', 'VirtIO'],
  vlan: ['VLAN', 'VLAN'],
  vztmpl: ['Container templates', 'Plantillas de contenedores'],
  zfs: ['ZFS', 'ZFS'],
  zfspool: ['ZFS', 'ZFS'],

  // Overrides for specific commands.
  'drill:migrate': ['Migration', 'Migración'],
  'drill:storage': ['Storage loss', 'Pérdida de almacenamiento'],
  'impact:migrate': ['Migration', 'Migración'],
  'impact:storage': ['Storage loss', 'Pérdida de almacenamiento'],
}
