/**
 * Simulates the directory endpoints of the Proxmox API, which only list the paths below them. For example,
 * `GET /nodes/{node}/hardware` returns `[{ type: 'pci' }, { type: 'usb' }]`.
 */
import type { Routes } from '../../requests/router.ts'

/** For each path, the property name that its entries use, followed by the entries, all separated by spaces. */
const FOLDERS: Record<string, string> = {
  '/': 'subdir version cluster nodes storage access pools',
  '/access': 'subdir users groups roles acl domains openid tfa ticket password',
  '/cluster': 'name log options resources status tasks nextid config ha',
  '/cluster/config': 'name nodes totem join qdevice apiversion',
  '/cluster/notifications': 'name endpoints matchers targets',
  '/cluster/notifications/endpoints': 'name webhook',
  '/nodes/{node}':
    'name aplinfo apt capabilities ceph certificates config disks dns firewall hardware hosts journal lxc migrateall netstat network qemu query-oci-repo-tags query-url-metadata replication report rrd rrddata scan sdn services spiceshell startall status stopall storage subscription suspendall syslog tasks termproxy time version vncshell vzdump wakeonlan',
  '/nodes/{node}/apt': 'id changelog repositories update versions',
  '/nodes/{node}/capabilities': 'name qemu',
  '/nodes/{node}/capabilities/qemu': 'name cpu machines migration',
  '/nodes/{node}/certificates': 'name acme custom info',
  '/nodes/{node}/disks': 'name list initgpt smart lvm lvmthin directory zfs wipedisk',
  '/nodes/{node}/hardware': 'type pci usb',
  '/nodes/{node}/lxc/{vmid}': 'subdir config pending status snapshot firewall rrd rrddata migrate vncproxy',
  '/nodes/{node}/lxc/{vmid}/status': 'subdir current start stop shutdown migrate',
  '/nodes/{node}/qemu/{vmid}':
    'subdir config cloudinit pending status unlink vncproxy termproxy migrate resize move rrd rrddata monitor agent snapshot spiceproxy sendkey firewall mtunnel remote_migrate',
  '/nodes/{node}/qemu/{vmid}/snapshot/{snapname}': 'cmd config rollback',
  '/nodes/{node}/qemu/{vmid}/status': 'subdir current start stop reset shutdown suspend reboot',
  '/nodes/{node}/scan': 'method cifs iscsi lvm lvmthin nfs pbs zfs',
  '/nodes/{node}/services/{service}': 'subdir state start stop restart reload',
  '/nodes/{node}/storage/{storage}':
    'subdir content download-url file-restore import-metadata prunebackups rrd rrddata status upload',
  '/nodes/{node}/tasks/{upid}': 'name log status',
}

export const routes: Routes = Object.fromEntries(
  Object.entries(FOLDERS).map(([path, text]) => {
    const [key = '', ...names] = text.split(' ')
    return [`GET ${path}`, () => names.map((name) => ({ [key]: name }))]
  }),
)
