/**
 * Simulates the `/nodes/{node}/qemu/{vmid}/cloudinit` endpoints, based on the responses recorded in
 * `test/recordings/daily/cloudinit.jsonl.gz`.
 *
 * Cloud-init configures a VM at boot from a small CD image, which Proxmox generates from settings such as `ciuser` and
 * `ipconfig0`. Changing a setting doesn't affect a running VM's image until it is regenerated.
 *
 * The simulator has no image. Instead, the settings stored with the running process represent its contents.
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

/** Lists each setting with its `value` on the drive, plus the configured value as `pending` if that differs. */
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

/** Copies the configured cloud-init settings to the running process. Does nothing if the VM is stopped. */
function regenerateDrive(ctx: Context) {
  const { keys } = findGuest(ctx, ctx.vmid)
  const process = ctx.node.processes.get(ctx.vmid)
  if (!process) return

  const otherSettings = Object.entries(process.keys).filter(([key]) => !isCloudinitKey(key))
  const cloudinitSettings = Object.entries(keys).filter(([key]) => isCloudinitKey(key))
  process.keys = Object.fromEntries([...otherSettings, ...cloudinitSettings])
}

/** Returns one of the generated files: the user data, the network data, or otherwise the metadata. */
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
  // Upgrading is the default, so only an explicit `ciupgrade: 0` turns it off.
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

/** Renders the YAML lines for the network card `netN`, whose address comes from the setting `ipconfigN`. */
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

/** Converts a prefix length to an IPv4 netmask, such as `20` to `255.255.240.0`. */
function toNetmask(prefixLength: number): string {
  const octets = [0, 8, 16, 24].map((firstBit) => {
    const networkBits = Math.min(8, Math.max(0, prefixLength - firstBit))
    return 256 - 2 ** (8 - networkBits)
  })
  return octets.join('.')
}
