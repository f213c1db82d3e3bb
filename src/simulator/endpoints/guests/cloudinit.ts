/**
 * `/nodes/{node}/qemu/{vmid}/cloudinit`: what the cloud-init drive tells the system of a VM. Changes reach the drive of
 * a running VM only when it is written again. Recorded in test/recordings/daily/cloudinit.jsonl.gz.
 *
 * Cloud-init configures a VM at boot from a small CD image, which Proxmox generates from keys such as `ciuser` and
 * `ipconfig0`. No image exists here: the keys of the running process stand for what is on it.
 */

import { parseProperties } from '../../base/properties.ts'
import { sha1Hex } from '../../base/random.ts'
import { isNetKey, parseNet } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { findGuest } from './guest-configs.ts'
import { isCloudinitKey } from './guest-update.ts'

const SHOWN_KEYS = ['citype', 'ciuser', 'cipassword', 'sshkeys', 'nameserver', 'searchdomain']

export const routes: Routes = {
  'GET /nodes/{node}/qemu/{vmid}/cloudinit': listSettings,
  'PUT /nodes/{node}/qemu/{vmid}/cloudinit': regenerateDrive,
  'GET /nodes/{node}/qemu/{vmid}/cloudinit/dump': dump,
}

function listSettings(ctx: Context) {
  const configured = findGuest(ctx, ctx.vmid).keys
  const onDrive = ctx.node.processes.get(ctx.vmid)?.keys ?? configured

  const usedKeys = SHOWN_KEYS.filter((key) => configured[key] !== undefined || onDrive[key] !== undefined)
  return usedKeys.map((key) => ({
    key,
    value: onDrive[key],
    pending: onDrive[key] === configured[key] ? undefined : configured[key],
  }))
}

function regenerateDrive(ctx: Context) {
  const { keys } = findGuest(ctx, ctx.vmid)
  const process = ctx.node.processes.get(ctx.vmid)
  if (!process) return

  const otherSettings = Object.entries(process.keys).filter(([key]) => !isCloudinitKey(key))
  const cloudinitSettings = Object.entries(keys).filter(([key]) => isCloudinitKey(key))
  process.keys = Object.fromEntries([...otherSettings, ...cloudinitSettings])
}

function dump(ctx: Context): string {
  const { keys } = findGuest(ctx, ctx.vmid)
  const type = ctx.str('type')
  if (type === 'user') return renderUserData(ctx.vmid, keys)
  if (type === 'network') return renderNetworkData(keys)

  const instanceId = sha1Hex(renderUserData(ctx.vmid, keys) + renderNetworkData(keys))
  return `instance-id: ${instanceId}\n`
}

function renderUserData(vmid: number, keys: ConfigKeys): string {
  const { name = `VM${vmid}`, searchdomain, ciuser, cipassword, sshkeys, ciupgrade } = keys
  const fqdn = searchdomain === undefined ? name : `${name}.${searchdomain}`
  const publicKeys = decodeURIComponent(String(sshkeys ?? '')).trim()

  const lines = ['#cloud-config', `hostname: ${name}`, 'manage_etc_hosts: true', `fqdn: ${fqdn}`]
  if (ciuser !== undefined) lines.push(`user: ${ciuser}`)
  if (cipassword !== undefined) lines.push(`password: ${cipassword}`)
  if (publicKeys !== '') {
    lines.push('ssh_authorized_keys:')
    for (const publicKey of publicKeys.split('\n')) lines.push(`  - ${publicKey}`)
  }
  lines.push('chpasswd:', '  expire: False', 'users:', '  - default')
  if (ciupgrade !== 0) lines.push('package_upgrade: true')

  return `${lines.join('\n')}\n`
}

function renderNetworkData(keys: ConfigKeys): string {
  const lines = ['version: 1', 'config:']
  for (const netKey of Object.keys(keys).filter(isNetKey)) lines.push(...renderInterface(keys, netKey))

  if (keys.nameserver !== undefined) {
    lines.push('    - type: nameserver', '      address:')
    for (const server of String(keys.nameserver).split(' ')) lines.push(`      - '${server}'`)
  }
  if (keys.searchdomain !== undefined) lines.push('      search:', `      - '${keys.searchdomain}'`)

  return `${lines.join('\n')}\n`
}

/** The network card `netN` gets its address from the key `ipconfigN`. */
function renderInterface(keys: ConfigKeys, netKey: string): string[] {
  const index = netKey.slice('net'.length)
  const { ip, gw } = parseProperties(String(keys[`ipconfig${index}`] ?? ''))
  const { mac } = parseNet(String(keys[netKey]))

  return [
    '    - type: physical',
    `      name: eth${index}`,
    `      mac_address: '${mac?.toLowerCase()}'`,
    '      subnets:',
    ...renderSubnet(ip, gw),
  ]
}

function renderSubnet(cidr: string | undefined, gateway: string | undefined): string[] {
  if (cidr === 'dhcp') return ['      - type: dhcp4']
  const [address, prefixLength] = cidr?.split('/') ?? []
  if (prefixLength === undefined) return []

  const netmask = toNetmask(Number(prefixLength))
  const lines = ['      - type: static', `        address: '${address}'`, `        netmask: '${netmask}'`]
  if (gateway !== undefined) lines.push(`        gateway: '${gateway}'`)
  return lines
}

/** `20` → `255.255.240.0` */
function toNetmask(prefixLength: number): string {
  const octets = [0, 8, 16, 24].map((firstBit) => {
    const networkBits = Math.min(8, Math.max(0, prefixLength - firstBit))
    return 256 - 2 ** (8 - networkBits)
  })
  return octets.join('.')
}
