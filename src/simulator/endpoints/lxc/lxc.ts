/** Reads containers: the list, `status/current` and their network interfaces. */

import { isNetKey } from '../../model/drives.ts'
import { type GuestConfig, guestsOn } from '../../model/guests.ts'
import { parseProperties } from '../../properties.ts'
import type { Context, Json, Routes } from '../../router.ts'
import { MIB } from '../../sizes.ts'
import { localGuestFigures } from '../../stats.ts'
import { dhcpAddress } from '../guests/guest-agent.ts'
import { findGuest } from '../guests/guest-configs.ts'
import { haStatus } from '../qemu/qemu-list.ts'

export const routes: Routes = {
  'GET /nodes/{node}/lxc': (ctx) =>
    guestsOn(ctx.config, ctx.node)
      .filter(({ type, vmid }) => type === 'lxc' && ctx.can(`/vms/${vmid}`, 'VM.Audit'))
      .map((guest) => show(ctx, guest)),
  'GET /nodes/{node}/lxc/{vmid}/interfaces': interfaces,
  'GET /nodes/{node}/lxc/{vmid}/status/current'(ctx) {
    const guest = findGuest(ctx, ctx.vmid, 'lxc')
    return { ...show(ctx, guest), ha: haStatus(ctx, guest) }
  },
}

function show(ctx: Context, guest: GuestConfig) {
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

const address = (cidr: string, type: 'inet' | 'inet6') => {
  const [ip = '', prefix = ''] = cidr.split('/')
  return { 'ip-address': ip, 'ip-address-type': type, prefix }
}

/** The loopback interface, and the network cards with their addresses. */
function interfaces(ctx: Context): Json {
  const { keys } = findGuest(ctx, ctx.vmid, 'lxc')
  const loopback = { name: 'lo', inet: '127.0.0.1/8', inet6: '::1/128' }
  const nets = Object.keys(keys)
    .filter(isNetKey)
    .map((key) => parseProperties(String(keys[key])))
  const cards = nets.map(({ name, hwaddr = '', ip, ip6 }, i) => ({
    ...{ name: name!, hwaddr: hwaddr.toLowerCase() },
    ...{
      inet: ip === 'dhcp' ? dhcpAddress(ctx, i) : ip?.includes('/') ? ip : undefined,
      inet6: ip6?.includes('/') ? ip6 : undefined,
    },
  }))
  return [{ ...loopback, hwaddr: '00:00:00:00:00:00' }, ...cards].map((card) => ({
    ...card,
    'hardware-address': card.hwaddr,
    'ip-addresses': [
      ...(card.inet === undefined ? [] : [address(card.inet, 'inet')]),
      ...(card.inet6 === undefined ? [] : [address(card.inet6, 'inet6')]),
    ],
  }))
}
