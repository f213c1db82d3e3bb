/** Simulates the endpoints that list a node's containers and report a container's status and network interfaces. */

import { parseProperties } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import { MIB } from '../../base/sizes.ts'
import { isNetKey } from '../../model/drives.ts'
import { type GuestConfig, guestsOn } from '../../model/guests.ts'
import { localGuestFigures } from '../../model/stats.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { dhcpAddress } from '../guests/guest-agent.ts'
import { findGuest } from '../guests/guest-configs.ts'
import { haStatus } from '../qemu/qemu-list.ts'

export const routes: Routes = {
  'GET /nodes/{node}/lxc': (ctx) =>
    guestsOn(ctx.config, ctx.node)
      .filter(({ type, vmid }) => type === 'lxc' && ctx.can(`/vms/${vmid}`, 'VM.Audit'))
      .map((guest) => showContainer(ctx, guest)),
  'GET /nodes/{node}/lxc/{vmid}/interfaces': listInterfaces,
  'GET /nodes/{node}/lxc/{vmid}/status/current'(ctx) {
    const guest = findGuest(ctx, ctx.vmid, 'lxc')
    return { ...showContainer(ctx, guest), ha: haStatus(ctx, guest) }
  },
}

function showContainer(ctx: Context, guest: GuestConfig) {
  // `memhost` is the memory use of a QEMU process, which containers don't have.
  const { maxcpu, memhost: _, ...figures } = localGuestFigures(ctx.sim, ctx.node, guest)
  return {
    vmid: guest.vmid,
    type: 'lxc',
    ...figures,
    cpus: maxcpu,
    swap: 0,
    maxswap: Number(guest.keys.swap ?? 512) * MIB,
    pid: ctx.node.processes.get(guest.vmid)?.pid,
    tags: guest.keys.tags,
    lock: guest.lock,
    template: guest.template ? 1 : undefined,
  }
}

/** A network interface in a container. `inet` and `inet6` are in CIDR notation. */
interface ContainerInterface {
  name: string
  hwaddr: string
  inet: string | undefined
  inet6: string | undefined
}

const LOOPBACK: ContainerInterface = { name: 'lo', inet: '127.0.0.1/8', inet6: '::1/128', hwaddr: '00:00:00:00:00:00' }

function listInterfaces(ctx: Context): Json {
  const { keys } = findGuest(ctx, ctx.vmid, 'lxc')
  const netKeys = Object.keys(keys).filter(isNetKey)

  const cards = netKeys.map((key, index): ContainerInterface => {
    const { name, hwaddr = '', ip, ip6 } = parseProperties(String(keys[key]))
    return {
      name: name!,
      hwaddr: hwaddr.toLowerCase(),
      inet: ip === 'dhcp' ? dhcpAddress(ctx, index) : staticAddress(ip),
      inet6: staticAddress(ip6),
    }
  })
  return [LOOPBACK, ...cards].map(showInterface)
}

/** Returns the setting if it is an address in CIDR notation, and `undefined` for a keyword such as `manual`. */
const staticAddress = (setting: string | undefined) => (setting?.includes('/') ? setting : undefined)

function showInterface(card: ContainerInterface): Json {
  const addresses: Json[] = []
  if (card.inet !== undefined) addresses.push(showAddress(card.inet, 'inet'))
  if (card.inet6 !== undefined) addresses.push(showAddress(card.inet6, 'inet6'))
  return { ...card, 'hardware-address': card.hwaddr, 'ip-addresses': addresses }
}

function showAddress(cidr: string, type: 'inet' | 'inet6'): Json {
  const [ip = '', prefix = ''] = cidr.split('/')
  return { 'ip-address': ip, 'ip-address-type': type, prefix }
}
