/**
 * Serves a recording of a real cluster over HTTPS, one frame (the API's responses at one moment) at a time, to test and
 * benchmark the cluster watcher. Call `begin` with the node names, and then `show` for each frame.
 */
import type { ServerResponse } from 'node:http'
import type { Frame } from '../cluster/ha/scenarios.ts'
import { type Authority, createAuthority, type Hit, json, startNode, type TestNode } from '../proxmox/server.ts'

/**
 * One HTTPS server per node. Nodes with quorum serve the current frame, a node that is cut off serves its last view of
 * the cluster, and an offline node drops the connection.
 */
export class ReplayCluster {
  readonly authority: Authority
  readonly #servers: TestNode[]
  #frame: Frame | undefined
  #names: string[] = []
  /** The last frame in which each node still had quorum. */
  #frozen = new Map<string, Frame>()
  /** The paths that have been requested. Tests may empty this array. */
  readonly asked: string[] = []
  /** Lets a test send its own response for a node and path. It must return `true` if it handled the request. */
  spoil: ((node: string, path: string, response: ServerResponse) => boolean) | undefined

  private constructor(authority: Authority, servers: TestNode[]) {
    this.authority = authority
    this.#servers = servers
    for (const [i, server] of servers.entries()) {
      server.answer((hit, response) => this.#answer(this.#names[i] ?? '', hit, response))
    }
  }

  static async start(nodes: number): Promise<ReplayCluster> {
    const authority = await createAuthority()
    return new ReplayCluster(authority, await Promise.all(Array.from({ length: nodes }, () => startNode(authority))))
  }

  get urls(): string[] {
    return this.#servers.map(({ url }) => url)
  }

  /** Starts a new recording, in which the nodes have these names. */
  begin(names: string[]): void {
    if (names.length > this.#servers.length) throw new Error(`${names.length} nodes need as many servers`)
    this.#names = names
    this.#frozen = new Map()
    this.#frame = undefined
  }

  show(frame: Frame): void {
    this.#frame = frame
    for (const name of this.#names) if (frame.nodes[name] === 'online' && frame.manager) this.#frozen.set(name, frame)
  }

  async close(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.close()))
  }

  #answer(node: string, hit: Hit, response: ServerResponse): void {
    const path = hit.url.replace('/api2/json', '').replace(/\?.*$/, '')
    this.asked.push(path)
    const frame = this.#frame
    const state = frame?.nodes[node]
    if (!frame?.ha || state === undefined || state === 'offline') return void hit.socket.destroy()
    if (this.spoil?.(node, path, response)) return
    const data = selectData(
      state === 'online' ? seenFrom(frame, node) : cutOff(frame, this.#frozen.get(node), node),
      path,
    )
    if (data !== undefined) json(response, 200, { data })
    else json(response, 501, { data: null, message: `Method 'GET ${path}' not implemented` })
  }
}

function selectData(frame: Frame, path: string): unknown {
  if (path === '/cluster/ha/status/current') return frame.ha
  if (path === '/cluster/ha/status/manager_status') return frame.manager
  if (path === '/cluster/status') return frame.status
  if (path === '/cluster/resources') return frame.resources
  if (path === '/cluster/tasks') return frame.tasks
  if (path === '/cluster/config/qdevice') return {}
  if (path === '/cluster/config/nodes')
    return frame.status?.flatMap(({ type, name }) => (type === 'node' ? [{ node: name, name, quorum_votes: '1' }] : []))
  if (/^\/nodes\/[^/]+\/replication$/.test(path)) return []
  return undefined
}

/** Returns the frame as a node with quorum reports it. Such nodes differ only in which node they mark as local. */
function seenFrom(frame: Frame, node: string): Frame {
  const quorate = Number(
    (frame.ha?.find(({ type }) => type === 'quorum') as { quorate?: number } | undefined)?.quorate ?? 0,
  )
  return {
    ...frame,
    ha: frame.ha!.map((entry) => (entry.type === 'quorum' ? { ...entry, node } : entry)),
    manager: { ...frame.manager, quorum: { node, quorate } },
    status: frame.status!.map((row) => (row.type === 'node' ? { ...row, local: row.name === node ? 1 : 0 } : row)),
  }
}

/**
 * Returns the frame as a node without quorum reports it, with status 200: the guests as it last knew them, itself
 * online, and all other nodes offline.
 */
function cutOff(frame: Frame, frozen: Frame | undefined, node: string): Frame {
  const known = frozen ?? frame
  return {
    ...known,
    ha:
      frame.isolated?.[node] ??
      known.ha!.map((entry) => (entry.type === 'quorum' ? { ...entry, node, quorate: 0 } : entry)),
    manager: { ...known.manager, quorum: { node, quorate: 0 } },
    status: known.status!.map((row) => {
      if (row.type === 'cluster') return { ...row, quorate: 0 }
      const isLocal = row.name === node ? 1 : 0
      return { ...row, local: isLocal, online: isLocal }
    }),
  }
}
