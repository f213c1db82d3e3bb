/**
 * Gives simulated guests real loopback TCP ports, so that their downtime can be measured.
 *
 * An HA drill probes a service inside the guest, because Proxmox can list a guest as running when it isn't. These ports
 * stand in for such a service. A guest's port is allocated on first request, and is only open while the guest has
 * booted, isn't paused, and can reach its disks and the network.
 */
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { getSystemState } from './model/guest-system.ts'
import { isRunning, type SimCluster } from './model/model.ts'
import { isBlockedByStorage } from './model/storages.ts'

/** The simulated time from the start of QEMU until the guest's services respond. */
const BOOT_SECONDS = 3
const CHECK_INTERVAL_MS = 50

interface Listener {
  vmid: number
  port: number
  server: Server
  isOpen: boolean
}

export class GuestListeners {
  readonly #sim: SimCluster
  readonly #listenersByVmid = new Map<number, Listener>()
  #timer: NodeJS.Timeout | undefined

  constructor(sim: SimCluster) {
    this.#sim = sim
  }

  /** Returns the guest's port, allocating it on the first call. Returns `undefined` if there is no such guest. */
  async of(vmid: number): Promise<number | undefined> {
    const existing = this.#listenersByVmid.get(vmid)
    if (existing) return existing.port
    if (!this.#sim.nodes.some(({ config }) => config.guests.has(vmid))) return undefined

    const server = createServer((_, response) => response.end(`${vmid}\n`))
    server.on('error', () => {})
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))

    const listener = { vmid, port: (server.address() as AddressInfo).port, server, isOpen: true }
    this.#listenersByVmid.set(vmid, listener)
    this.#update(listener)

    this.#timer ??= setInterval(() => {
      for (const other of this.#listenersByVmid.values()) this.#update(other)
    }, CHECK_INTERVAL_MS).unref()
    return listener.port
  }

  /** Opens or closes the port to match the guest's state. */
  #update(listener: Listener): void {
    const isUp = isServiceUp(this.#sim, listener.vmid)
    if (isUp === listener.isOpen) return

    listener.isOpen = isUp
    if (isUp) {
      listener.server.listen(listener.port, '127.0.0.1')
    } else {
      listener.server.close()
      listener.server.closeAllConnections()
    }
  }

  close(): void {
    clearInterval(this.#timer)
    for (const { server } of this.#listenersByVmid.values()) {
      server.close()
      server.closeAllConnections()
    }
    this.#listenersByVmid.clear()
  }
}

/** Returns whether a service inside the guest would respond right now. */
export function isServiceUp(sim: SimCluster, vmid: number): boolean {
  return sim.nodes.some((node) => {
    const process = node.processes.get(vmid)
    const isNodeReachable = isRunning(node) && node.network === 'up'
    if (!isNodeReachable || process?.qmpstatus !== 'running') return false

    const hasBooted = getSystemState(process, sim.clock.now(), BOOT_SECONDS) === 'up'
    return hasBooted && !isBlockedByStorage({ sim, node }, process)
  })
}
