/**
 * A minimal Proxmox API client with which the acceptance test checks what Quorum has really done to the cluster, and
 * cleans up afterwards.
 *
 * It shares only the certificate check with Quorum's own client, so a bug in how Quorum reads the API can't hide itself
 * from the test. Guests are queried from their nodes, because `/cluster/resources` can be up to 10 seconds old.
 */
import { isIPv6 } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Agent } from 'undici'
import { type TlsTrust, trustingConnector } from '../../src/proxmox/http/tls.ts'
import { nameCall } from './call-shapes.ts'
import type { Site, Token } from './site.ts'
import { StepFailure, waitFor } from './verdict.ts'

export interface Guest {
  type: 'qemu' | 'lxc'
  node: string
  vmid: number
  status: string
  name?: string
  tags?: string
  lock?: string
  template?: number
  maxmem?: number
}

export interface Volume {
  volid: string
  content: string
  size: number
  vmid?: number
}

export interface Task {
  upid: string
  type: string
  id: string
  user: string
}

interface StatusRow {
  type: 'cluster' | 'node'
  name: string
  online?: number
  quorate?: number
}

interface HaGroup {
  name: string
  path: string
  nodes: string[]
  /** The HA resource IDs of the group's guests, such as `vm:100`. */
  sids: string[]
}

interface Endpoint {
  origin: string
  agent: Agent
}

const connectTimeoutMs = 10_000
/** Longer than the 30 seconds after which a node gives up on a request that it forwarded to another node. */
const responseTimeoutMs = 40_000
/** In milliseconds. Must be below the 5 seconds after which Proxmox closes an idle connection. */
const keepAliveTimeout = 2000
/** How long we wait before we repeat a failed read. A node's API restarts after a join, for example. */
const retryDelayMs = 3000

const openEndpoint = (origin: string, trust: TlsTrust): Endpoint => ({
  origin,
  agent: new Agent({ connect: trustingConnector(trust, connectTimeoutMs), keepAliveTimeout }),
})

export const pathOfGuest = ({ node, type, vmid }: Guest): string => `/nodes/${node}/${type}/${vmid}`

export class Witness {
  readonly site: Site
  /** The API endpoints in the order in which we try them, starting with the one that responded most recently. */
  #endpoints: Endpoint[]

  constructor(site: Site) {
    this.site = site
    this.#endpoints = site.endpoints.map((origin) => openEndpoint(origin, site.trust))
  }

  /**
   * Adds the addresses of all cluster members, because a drill may shut down the configured node. Does nothing on a
   * simulator, whose nodes announce addresses that aren't theirs.
   */
  async learnMembers(): Promise<void> {
    if (this.site.isOnLoopback) return

    const { nodelist } = await this.get<{ nodelist: { pve_addr: string; pve_fp: string }[] }>('/cluster/config/join')
    for (const { pve_addr: ip, pve_fp: fingerprint } of nodelist) {
      const origin = `https://${isIPv6(ip) ? `[${ip}]` : ip}:8006`
      if (!this.site.endpoints.includes(origin))
        this.#endpoints.push(openEndpoint(origin, { fingerprints: [fingerprint] }))
    }
  }

  /** Sends a GET request, and repeats it once if it fails. One lost read must not fail a step that Quorum got right. */
  async get<T>(path: string, token: Token = this.site.tokens.read): Promise<T> {
    try {
      return await this.#getFromAnyEndpoint(path, token)
    } catch {
      // A simulator needs no time to recover.
      if (!this.site.isOnLoopback) await sleep(retryDelayMs)
      return this.#getFromAnyEndpoint(path, token)
    }
  }

  /** Sends a GET request to each endpoint in turn until one succeeds. Throws the first error if they all fail. */
  async #getFromAnyEndpoint<T>(path: string, token: Token): Promise<T> {
    const failures: unknown[] = []
    for (const endpoint of this.#endpoints) {
      try {
        const data = await send<T>(endpoint, token, 'GET', path)
        this.#endpoints = [...new Set([endpoint, ...this.#endpoints])]
        return data
      } catch (error) {
        failures.push(error)
      }
    }
    throw failures[0]
  }

  /** Sends a write request without retrying. If it starts a Proxmox task, waits for the task and throws if it fails. */
  async change(method: 'POST' | 'PUT' | 'DELETE', path: string, form?: FormData | URLSearchParams): Promise<void> {
    const upid = await send(this.#endpoints[0]!, this.site.tokens.act, method, path, form)
    if (typeof upid !== 'string') return

    // A task ID has the form `UPID:node:…`.
    const statusPath = `/nodes/${upid.split(':')[1]}/tasks/${encodeURIComponent(upid)}/status`
    const task = `the task of ${nameCall(method, path)}`
    const exitStatus = await waitFor(task, async () => (await this.get<{ exitstatus?: string }>(statusPath)).exitstatus)
    if (!/^(?:OK|WARNINGS)/.test(exitStatus)) throw new StepFailure(`Proxmox reports an error in ${task}.`, exitStatus)
  }

  async readVersion(): Promise<string> {
    return (await this.get<{ version: string }>('/version')).version
  }

  async readMembers() {
    const rows = await this.get<StatusRow[]>('/cluster/status')
    const nodes = rows.filter(({ type }) => type === 'node').sort((a, b) => a.name.localeCompare(b.name))
    return {
      cluster: rows.find(({ type }) => type === 'cluster'),
      online: nodes.filter(({ online }) => online).map(({ name }) => name),
      offline: nodes.filter(({ online }) => !online).map(({ name }) => name),
    }
  }

  async listGuestsOn(node: string, type: Guest['type']): Promise<Guest[]> {
    const guests = await this.get<Guest[]>(`/nodes/${node}/${type}`)
    return guests.map((guest) => ({ ...guest, vmid: Number(guest.vmid), node, type }))
  }

  listVms(): Promise<Guest[]> {
    return this.askOnlineNodes((node) => this.listGuestsOn(node, 'qemu'))
  }

  listRunningTasksOn(node: string): Promise<Task[]> {
    return this.get(`/nodes/${node}/tasks?source=active`)
  }

  async readTaskLog(node: string, { upid }: Task): Promise<string> {
    const lines = await this.get<{ t: string }[]>(`/nodes/${node}/tasks/${encodeURIComponent(upid)}/log`)
    return lines.map(({ t }) => t).join('\n')
  }

  /** Lists a storage's volumes. Uses the `act` token, because Proxmox hides guest disks from a read-only auditor. */
  listVolumes(node: string, storage: string): Promise<Volume[]> {
    return this.get(`/nodes/${node}/storage/${storage}/content`, this.site.tokens.act)
  }

  listHaResources(): Promise<{ sid: string; group?: string }[]> {
    return this.get('/cluster/ha/resources')
  }

  /**
   * Lists the HA groups. Proxmox VE 9 stores a group as a rule that lists its guests, whereas in earlier versions each
   * guest refers to its group.
   */
  async listHaGroups(): Promise<HaGroup[]> {
    const kind = Number.parseInt(await this.readVersion(), 10) >= 9 ? 'rule' : 'group'
    const rows = await this.get<Record<string, string>[]>(`/cluster/ha/${kind}s`)
    const resources = await this.listHaResources()

    return rows.map((row) => ({
      name: row[kind]!,
      path: `/cluster/ha/${kind}s/${row[kind]}`,
      nodes: row.nodes?.split(',') ?? [],
      sids: row.resources?.split(',') ?? resources.filter(({ group }) => group === row[kind]).map(({ sid }) => sid),
    }))
  }

  /** Returns the HA manager's view of each resource, which can lag behind the configuration by up to 10 seconds. */
  async readHaServices(): Promise<Record<string, { state: string; node: string }>> {
    type Status = { manager_status?: { service_status?: Record<string, { state: string; node: string }> } }
    return (await this.get<Status>('/cluster/ha/status/manager_status')).manager_status?.service_status ?? {}
  }

  /**
   * Returns the state of Ceph's `noout` flag, which a drill sets temporarily. `no-answer` means that the request
   * failed, as it does on a cluster without Ceph.
   */
  async readNoout(): Promise<'set' | 'unset' | 'no-answer'> {
    const [flags] = await Promise.allSettled([this.get<{ name: string; value: number }[]>('/cluster/ceph/flags')])
    if (flags.status === 'rejected') return 'no-answer'
    return flags.value.some(({ name, value }) => name === 'noout' && value) ? 'set' : 'unset'
  }

  /** Returns the token's privileges on `path`. A privilege's value is 1 if it also applies to the paths below. */
  async readPrivileges(path: string, token: Token): Promise<Record<string, number>> {
    return (
      (await this.get<Record<string, Record<string, number>>>(`/access/permissions?path=${path}`, token))[path] ?? {}
    )
  }

  /** Runs `query` for all online nodes in parallel and concatenates the results. */
  async askOnlineNodes<T>(query: (node: string) => Promise<T[]>): Promise<T[]> {
    const { online } = await this.readMembers()
    return (await Promise.all(online.map(query))).flat()
  }
}

async function send<T>(
  { origin, agent }: Endpoint,
  { id, secret }: Token,
  method: string,
  path: string,
  form?: FormData | URLSearchParams,
): Promise<T> {
  const headers: Record<string, string> = { authorization: `PVEAPIToken=${id}=${secret.reveal()}` }
  // Encode the form up front, because Proxmox rejects chunked requests.
  const encoded = new Response(form)
  if (form) headers['content-type'] = encoded.headers.get('content-type')!
  const body = Buffer.from(await encoded.arrayBuffer())

  const signal = AbortSignal.timeout(responseTimeoutMs)
  const call = `The suite's own ${nameCall(method, path)}`
  const response = await agent
    .request({ origin, method, path: `/api2/json${path}`, headers, body, signal })
    .catch((error) => {
      throw new StepFailure(`${call} got no answer.`, `${origin}: ${error.message}`)
    })

  const text = await response.body.text()
  if (response.statusCode !== 200)
    throw new StepFailure(`${call} got ${response.statusCode}.`, `${response.statusText} ${text}`)
  return JSON.parse(text).data
}
