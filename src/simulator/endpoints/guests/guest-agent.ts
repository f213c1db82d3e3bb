/**
 * Simulates the QEMU guest agent, a service inside a VM that Proxmox queries for addresses, file systems and more.
 * Based on the responses recorded in `test/recordings/daily/agent.jsonl.gz`.
 *
 * A simulated VM has an agent if it has the `agent` option and an operating system, meaning that it reacts to ACPI
 * requests (see `qemu-process.ts`). The agent only responds once the VM has booted, and not while the VM is paused or
 * can't reach one of its disks.
 *
 * The data in the responses is made up, and describes a Debian 13 system. Commands such as `shutdown` and
 * `fsfreeze-freeze` are accepted but have no effect.
 */
import { fail } from '../../base/fault.ts'
import { parseProperties } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import { MIB } from '../../base/sizes.ts'
import { isNetKey, parseNet } from '../../model/drives.ts'
import { type GuestFileSystem, listFileSystems } from '../../model/file-systems.ts'
import { getSystemState } from '../../model/guest-system.ts'
import { type GuestProcess, hasAgent } from '../../model/guests.ts'
import { countCores, getMemoryBytes, guestFigures } from '../../model/stats.ts'
import { isBlockedByStorage } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { findGuest } from './guest-configs.ts'
import { exec, execStatus, readFile, writeFile } from './guest-programs.ts'

type Command = (ctx: Context, process: GuestProcess) => Json

const MEMORY_BLOCK_BYTES = 128 * MIB

const READ_COMMANDS: Record<string, Command> = {
  'get-fsinfo': (ctx, { vmid }) => listFileSystems(findGuest(ctx, vmid)).map(showFileSystem),
  'get-host-name': (_, { keys }) => ({ 'host-name': keys.name ?? 'localhost' }),
  'get-memory-block-info': () => ({ size: MEMORY_BLOCK_BYTES }),
  'get-memory-blocks': (_, { keys }) =>
    Array.from({ length: Math.ceil(getMemoryBytes(keys) / MEMORY_BLOCK_BYTES) }, (_item, i) => ({
      'phys-index': i,
      online: true,
      'can-offline': true,
    })),
  'get-osinfo': () => ({
    id: 'debian',
    name: 'Debian GNU/Linux',
    'pretty-name': 'Debian GNU/Linux 13 (trixie)',
    version: '13 (trixie)',
    'version-id': '13',
    machine: 'x86_64',
    'kernel-release': '6.12.48+deb13-amd64',
    'kernel-version': '#1 SMP PREEMPT_DYNAMIC Debian 6.12.48-1',
  }),
  // The agent reports the time in nanoseconds.
  'get-time': ({ now }) => Math.round(now * 1e9),
  'get-timezone': () => ({ zone: 'UTC', offset: 0 }),
  'get-users': () => [],
  'get-vcpus': (_, { keys }) =>
    Array.from({ length: countCores(keys) }, (_item, i) => ({ 'logical-id': i, online: true, 'can-offline': i > 0 })),
  info: () => ({
    version: '10.0.2',
    supported_commands: Object.keys(ALL_COMMANDS).map((name) => ({
      name: `guest-${name}`,
      enabled: true,
      'success-response': !/^(shutdown|suspend)/.test(name),
    })),
  }),
  'network-get-interfaces': showInterfaces,
}

const WRITE_COMMANDS: Record<string, Command> = {
  'fsfreeze-freeze': () => 0,
  'fsfreeze-status': () => 'thawed',
  'fsfreeze-thaw': () => 0,
  fstrim: () => ({ paths: [] }),
  ping: () => ({}),
  'set-user-password': () => ({}),
  shutdown: () => ({}),
  'suspend-disk': () => ({}),
  'suspend-hybrid': () => ({}),
  'suspend-ram': () => ({}),
}

const ALL_COMMANDS: Record<string, Command> = { ...READ_COMMANDS, ...WRITE_COMMANDS }

const AGENT_PATH = '/nodes/{node}/qemu/{vmid}/agent'

const makeRoutes = (method: string, commands: Record<string, Command>): Routes =>
  Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      `${method} ${AGENT_PATH}/${name}`,
      async (ctx: Context) => ({ result: command(ctx, await requireAgent(ctx)) }),
    ]),
  )

export const routes: Routes = {
  [`GET ${AGENT_PATH}`]() {
    const names = [...Object.keys(ALL_COMMANDS), 'exec', 'exec-status', 'file-read', 'file-write']
    return names.map((name) => ({ name }))
  },
  async [`POST ${AGENT_PATH}`](ctx) {
    const command = ALL_COMMANDS[ctx.str('command')]!
    return { result: command(ctx, await requireAgent(ctx)) }
  },
  ...makeRoutes('GET', READ_COMMANDS),
  ...makeRoutes('POST', WRITE_COMMANDS),
  [`POST ${AGENT_PATH}/exec`]: async (ctx) => exec(ctx, await requireAgent(ctx)),
  [`GET ${AGENT_PATH}/exec-status`]: async (ctx) => execStatus(ctx, await requireAgent(ctx)),
  [`GET ${AGENT_PATH}/file-read`]: async (ctx) => readFile(ctx, await requireAgent(ctx)),
  [`POST ${AGENT_PATH}/file-write`]: async (ctx) => writeFile(ctx, await requireAgent(ctx)),
}

/** How long after the start of the boot the agent becomes available. */
const BOOT_SECONDS = 8

/**
 * Returns the VM's process if its agent responds, and throws otherwise. If the VM is running but the agent doesn't
 * respond, the error comes after Proxmox's three-second timeout.
 */
async function requireAgent(ctx: Context): Promise<GuestProcess> {
  const { vmid, keys } = findGuest(ctx, ctx.vmid)
  if (!hasAgent(keys)) throw fail('No QEMU guest agent configured')
  const process = ctx.node.processes.get(vmid)
  if (!process) throw fail(`VM ${vmid} is not running`)

  // Only a VM with an operating system reacts to a shutdown request, and so has a `shutdownSeconds`.
  const hasOperatingSystem = process.shutdownSeconds !== undefined
  const hasBooted = hasOperatingSystem && getSystemState(process, ctx.now, BOOT_SECONDS) === 'up'
  const isAgentRunning = hasBooted && process.trouble !== 'agent-stopped'
  if (isAgentRunning && process.qmpstatus === 'running' && !isBlockedByStorage(ctx, process)) return process

  await ctx.sim.clock.pause(3)
  throw fail('QEMU guest agent is not running')
}

/** Formats a file system like QEMU's `GuestFilesystemInfo`. We follow that type because the recorded list was empty. */
function showFileSystem({ mountpoint, device, type, drive, usedBytes, totalBytes }: GuestFileSystem): Json {
  const address: Record<string, Json> = {
    'bus-type': drive.replace(/\d+$/, ''),
    bus: 0,
    target: 0,
    unit: 0,
    'pci-controller': { domain: 0, bus: 0, slot: 5, function: 0 },
  }
  if (drive.startsWith('scsi') && type !== 'NTFS') address.serial = `0QEMU_QEMU_HARDDISK_drive-${drive}`

  return { name: device, mountpoint, type, 'used-bytes': usedBytes, 'total-bytes': totalBytes, disk: [address] }
}

/**
 * Returns the DHCP address of the guest's network card with the index `card`. It is in the node's /24 network and ends
 * in 150 to 249, above the addresses of the nodes.
 */
export const dhcpAddress = ({ node, vmid }: Context, card: number) =>
  `${node.ip.replace(/\d+$/, '')}${150 + ((vmid + card) % 100)}/24`

/** Lists the VM's network interfaces. Each card uses its static address from cloud-init, or else a DHCP address. */
function showInterfaces(ctx: Context, { vmid, keys }: GuestProcess): Json {
  const { netin, netout } = guestFigures(ctx.sim, ctx.node, findGuest(ctx, vmid))
  const cards = Object.keys(keys)
    .filter(isNetKey)
    .map((key, i) => {
      const mac = (parseNet(String(keys[key])).mac ?? '').toLowerCase()
      const { ip } = parseProperties(String(keys[`ipconfig${key.slice(3)}`] ?? ''))
      const addresses = [ip?.includes('/') ? ip : dhcpAddress(ctx, i), `${linkLocalAddress(mac)}/64`]
      const traffic = i === 0 ? { received: netin, sent: netout } : NO_TRAFFIC
      return showInterface(`eth${i}`, mac, addresses, traffic)
    })

  const loopback = showInterface('lo', '00:00:00:00:00:00', ['127.0.0.1/8', '::1/128'], NO_TRAFFIC)
  return [loopback, ...cards]
}

const NO_TRAFFIC = { received: 0, sent: 0 }

const showInterface = (
  name: string,
  mac: string,
  addresses: string[],
  { received, sent }: typeof NO_TRAFFIC,
): Json => ({
  name,
  'hardware-address': mac,
  'ip-addresses': addresses.map((cidr) => {
    const [ip = '', prefix] = cidr.split('/')
    return { 'ip-address': ip, 'ip-address-type': ip.includes(':') ? 'ipv6' : 'ipv4', prefix: Number(prefix) }
  }),
  statistics: {
    'rx-bytes': received,
    'rx-packets': Math.ceil(received / 200),
    'rx-errs': 0,
    'rx-dropped': 0,
    'tx-bytes': sent,
    'tx-packets': Math.ceil(sent / 200),
    'tx-errs': 0,
    'tx-dropped': 0,
  },
})

/** Derives the IPv6 link-local address (EUI-64): `bc:24:11:37:f2:c5` becomes `fe80::be24:11ff:fe37:f2c5`. */
function linkLocalAddress(mac: string) {
  const [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0] = mac.split(':').map((byte) => Number.parseInt(byte, 16))
  // Flip the first byte's second-lowest bit, and insert `ff:fe` between the two halves of the MAC address.
  const groups = [((a ^ 2) << 8) | b, (c << 8) | 0xff, 0xfe00 | d, (e << 8) | f]
  return `fe80::${groups.map((group) => group.toString(16)).join(':')}`
}
