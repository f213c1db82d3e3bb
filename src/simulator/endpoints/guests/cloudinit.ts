/**
 * `/nodes/{node}/qemu/{vmid}/cloudinit`: what the cloud-init drive tells the system of a VM. Changes reach the drive of a
 * running VM only when it is written again. Recorded in test/recordings/daily/cloudinit.jsonl.gz.
 */
import { isNetKey, parseNet } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { parseProperties } from '../../properties.ts'
import { sha1Hex } from '../../random.ts'
import type { Context, Routes } from '../../router.ts'
import { findGuest } from './guest-configs.ts'
import { isCloudinitKey } from './guest-update.ts'

const SHOWN = ['citype', 'ciuser', 'cipassword', 'sshkeys', 'nameserver', 'searchdomain']

export const routes: Routes = {
  'GET /nodes/{node}/qemu/{vmid}/cloudinit'(ctx) {
    const { keys } = findGuest(ctx, ctx.vmid)
    const written = ctx.node.processes.get(ctx.vmid)?.keys ?? keys
    return SHOWN.filter((key) => keys[key] !== undefined || written[key] !== undefined).map((key) => ({
      ...{ key, value: written[key] },
      pending: written[key] === keys[key] ? undefined : keys[key],
    }))
  },
  'PUT /nodes/{node}/qemu/{vmid}/cloudinit'(ctx) {
    const { keys } = findGuest(ctx, ctx.vmid)
    const process = ctx.node.processes.get(ctx.vmid)
    if (!process) return
    const others = Object.entries(process.keys).filter(([key]) => !isCloudinitKey(key))
    process.keys = Object.fromEntries([...others, ...Object.entries(keys).filter(([key]) => isCloudinitKey(key))])
  },
  'GET /nodes/{node}/qemu/{vmid}/cloudinit/dump'(ctx) {
    const { keys } = findGuest(ctx, ctx.vmid)
    if (ctx.str('type') === 'user') return userData(ctx, keys)
    if (ctx.str('type') === 'network') return networkData(keys)
    return `instance-id: ${sha1Hex(userData(ctx, keys) + networkData(keys))}\n`
  },
}

function userData({ vmid }: Context, keys: ConfigKeys): string {
  const { name = `VM${vmid}`, searchdomain, ciuser, cipassword, sshkeys, ciupgrade } = keys
  const publicKeys = decodeURIComponent(String(sshkeys ?? '')).trim()
  return [
    ...['#cloud-config', `hostname: ${name}`, 'manage_etc_hosts: true'],
    `fqdn: ${name}${searchdomain === undefined ? '' : `.${searchdomain}`}`,
    ...(ciuser === undefined ? [] : [`user: ${ciuser}`]),
    ...(cipassword === undefined ? [] : [`password: ${cipassword}`]),
    ...(publicKeys === '' ? [] : ['ssh_authorized_keys:', ...publicKeys.split('\n').map((key) => `  - ${key}`)]),
    ...['chpasswd:', '  expire: False', 'users:', '  - default'],
    ...(ciupgrade === 0 ? [] : ['package_upgrade: true']),
    '',
  ].join('\n')
}

function networkData(keys: ConfigKeys): string {
  const cards = Object.keys(keys)
    .filter(isNetKey)
    .flatMap((key) => {
      const index = key.slice(3)
      const { ip, gw } = parseProperties(String(keys[`ipconfig${index}`] ?? ''))
      return [
        ...['    - type: physical', `      name: eth${index}`],
        ...[`      mac_address: '${parseNet(String(keys[key])).mac?.toLowerCase()}'`, '      subnets:'],
        ...subnet(ip, gw),
      ]
    })
  const servers = String(keys.nameserver ?? '').split(' ')
  return [
    ...['version: 1', 'config:', ...cards],
    ...(keys.nameserver === undefined
      ? []
      : ['    - type: nameserver', '      address:', ...servers.map((server) => `      - '${server}'`)]),
    ...(keys.searchdomain === undefined ? [] : ['      search:', `      - '${keys.searchdomain}'`]),
    '',
  ].join('\n')
}

function subnet(cidr: string | undefined, gateway: string | undefined): string[] {
  const [address, prefix] = cidr?.split('/') ?? []
  if (prefix === undefined) return cidr === 'dhcp' ? ['      - type: dhcp4'] : []
  return [
    ...['      - type: static', `        address: '${address}'`, `        netmask: '${netmask(Number(prefix))}'`],
    ...(gateway === undefined ? [] : [`        gateway: '${gateway}'`]),
  ]
}

const netmask = (prefix: number) =>
  [0, 8, 16, 24].map((start) => 256 - 2 ** (8 - Math.min(8, Math.max(0, prefix - start)))).join('.')
