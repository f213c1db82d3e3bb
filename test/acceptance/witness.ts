/**
 * The suite's own client of Proxmox. It shares only the certificate check with Quorum's, so that a mistake in Quorum's reading
 * cannot also be the judge's. Guests are read from their nodes, because /cluster/resources is up to 10 seconds old.
 */
import { isIPv6 } from 'node:net'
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
  sids: string[]
}

interface Endpoint {
  origin: string
  agent: Agent
}

const connectTimeoutMs = 10_000
/** A node gives up on a request to another node after 30 seconds. */
const answerTimeoutMs = 40_000
/** Proxmox closes an idle connection after 5 seconds. */
const keepAliveTimeout = 2000

const openEndpoint = (origin: string, trust: TlsTrust): Endpoint => ({
  origin,
  agent: new Agent({ connect: trustingConnector(trust, connectTimeoutMs), keepAliveTimeout }),
})

export const pathOfGuest = ({ node, type, vmid }: Guest): string => `/nodes/${node}/${type}/${vmid}`

export class Witness {
  readonly site: Site
  /** The one that has answered last comes first. */
  #endpoints: Endpoint[]

  constructor(site: Site) {
    this.site = site
    this.#endpoints = site.endpoints.map((origin) => openEndpoint(origin, site.trust))
  }

  /** Adds the addresses of all members, since the configured node may be the one that a drill shuts down. */
  async learnMembers(): Promise<void> {
    if (this.site.isOnLoopback) return

    const { nodelist } = await this.get<{ nodelist: { pve_addr: string; pve_fp: string }[] }>('/cluster/config/join')
    for (const { pve_addr: ip, pve_fp: fingerprint } of nodelist) {
      const origin = `https://${isIPv6(ip) ? `[${ip}]` : ip}:8006`
      if (!this.site.endpoints.includes(origin))
        this.#endpoints.push(openEndpoint(origin, { fingerprints: [fingerprint] }))
    }
  }

  async get<T>(path: string, token: Token = this.site.tokens.read): Promise<T> {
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

  /** Sends a change once, and waits for its task if it has one. */
  async change(method: 'POST' | 'DELETE', path: string, form?: FormData | URLSearchParams): Promise<void> {
    const upid = await send(this.#endpoints[0]!, this.site.tokens.act, method, path, form)
    if (typeof upid !== 'string') return

    const statusPath = `/nodes/${upid.split(':')[1]}/tasks/${encodeURIComponent(upid)}/status`
    const task = `the task of ${nameCall(method, path)}`
    const exit = await waitFor(task, async () => (await this.get<{ exitstatus?: string }>(statusPath)).exitstatus)
    if (!/^(?:OK|WARNINGS)/.test(exit)) throw new StepFailure(`Proxmox reports an error in ${task}.`, exit)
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

  /** An auditor gets no disks of guests, so this takes the acting token. */
  listVolumes(node: string, storage: string): Promise<Volume[]> {
    return this.get(`/nodes/${node}/storage/${storage}/content`, this.site.tokens.act)
  }

  listHaResources(): Promise<{ sid: string; group?: string }[]> {
    return this.get('/cluster/ha/resources')
  }

  /** Proxmox VE 9 stores a group as a rule, which lists its guests. Before that, each guest names its group. */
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

  /** What the HA manager works with, which follows the configuration by up to 10 seconds. */
  async readHaServices(): Promise<Record<string, { state: string; node: string }>> {
    type Status = { manager_status?: { service_status?: Record<string, { state: string; node: string }> } }
    return (await this.get<Status>('/cluster/ha/status/manager_status')).manager_status?.service_status ?? {}
  }

  /** A drill sets this flag of Ceph for a while. Without Ceph, the read fails. */
  async readNoout(): Promise<'set' | 'unset' | 'no-answer'> {
    const [flags] = await Promise.allSettled([this.get<{ name: string; value: number }[]>('/cluster/ceph/flags')])
    if (flags.status === 'rejected') return 'no-answer'
    return flags.value.some(({ name, value }) => name === 'noout' && value) ? 'set' : 'unset'
  }

  /** Each has the value 1 if it also holds below the path. */
  async readPrivileges(path: string, token: Token): Promise<Record<string, number>> {
    return (
      (await this.get<Record<string, Record<string, number>>>(`/access/permissions?path=${path}`, token))[path] ?? {}
    )
  }

  async askOnlineNodes<T>(ask: (node: string) => Promise<T[]>): Promise<T[]> {
    const { online } = await this.readMembers()
    return (await Promise.all(online.map(ask))).flat()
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
  // Proxmox refuses a chunked request, so the form is encoded beforehand.
  const encoded = new Response(form)
  if (form) headers['content-type'] = encoded.headers.get('content-type')!
  const body = Buffer.from(await encoded.arrayBuffer())

  const signal = AbortSignal.timeout(answerTimeoutMs)
  const call = `The suite's own ${nameCall(method, path)}`
  const answer = await agent
    .request({ origin, method, path: `/api2/json${path}`, headers, body, signal })
    .catch((error) => {
      throw new StepFailure(`${call} got no answer.`, `${origin}: ${error.message}`)
    })

  const text = await answer.body.text()
  if (answer.statusCode !== 200)
    throw new StepFailure(`${call} got ${answer.statusCode}.`, `${answer.statusText} ${text}`)
  return JSON.parse(text).data
}
