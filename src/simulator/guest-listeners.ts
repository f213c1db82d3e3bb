/**
 * TCP ports on loopback that answer while a guest runs, to measure its downtime. Opened for a guest when first asked
 * for.
 *
 * A drill probes a guest's own service, because Proxmox can list a guest as running when it is not. These ports stand
 * for such a service. One is open only while the guest has booted, is not paused, and reaches its disks and the
 * network.
 */
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { getSystemState } from './model/guest-system.ts'
import { isRunning, type SimCluster } from './model/model.ts'
import { isBlockedByStorage } from './model/storages.ts'

/** The time from the start of QEMU until the services of the guest answer. */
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
  readonly #all = new Map<number, Listener>()
  #timer: NodeJS.Timeout | undefined

  constructor(sim: SimCluster) {
    this.#sim = sim
  }

  /** The port of a guest, if that guest exists. */
  async of(vmid: number): Promise<number | undefined> {
    const existing = this.#all.get(vmid)
    if (existing) return existing.port
    if (!this.#sim.nodes.some(({ config }) => config.guests.has(vmid))) return undefined

    const server = createServer((_, response) => response.end(`${vmid}\n`))
    server.on('error', () => {})
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))

    const listener = { vmid, port: (server.address() as AddressInfo).port, server, isOpen: true }
    this.#all.set(vmid, listener)
    this.#update(listener)

    this.#timer ??= setInterval(() => {
      for (const other of this.#all.values()) this.#update(other)
    }, CHECK_INTERVAL_MS).unref()
    return listener.port
  }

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
    for (const { server } of this.#all.values()) {
      server.close()
      server.closeAllConnections()
    }
    this.#all.clear()
  }
}

/** Whether a service inside the guest would answer now. */
export function isServiceUp(sim: SimCluster, vmid: number): boolean {
  return sim.nodes.some((node) => {
    const process = node.processes.get(vmid)
    const isNodeReachable = isRunning(node) && node.network === 'up'
    if (!isNodeReachable || process?.qmpstatus !== 'running') return false

    const hasBooted = getSystemState(process, sim.clock.now(), BOOT_SECONDS) === 'up'
    return hasBooted && !isBlockedByStorage({ sim, node }, process)
  })
}
