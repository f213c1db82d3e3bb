/**
 * The Proxmox API calls for Ceph.
 *
 * In Ceph, an OSD is the daemon that serves one disk. Monitors hold the cluster map and only respond while a majority
 * of them (Ceph's own quorum) agree. Managers collect statistics. The CRUSH map determines where copies of the data go.
 *
 * Proxmox has no call that reports how far Ceph has been set up, so we derive that from the error of the status call.
 * For example, `binary not installed` becomes the state `not-installed`. Two paths had different names in Proxmox VE
 * 7.2, so we retry with the old name if Proxmox responds with HTTP 501, its status for an unknown path.
 */
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { PveError } from '../errors/errors.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  CephConfigReply,
  CephFlagsReply,
  CephManagersReply,
  CephMonitorsReply,
  type CephOsd,
  CephOsdNodesReply,
  CephOsdsReply,
  CephPoolsReply,
  CephReleasesReply,
  CephSafetyReply,
  CephVersionsReply,
} from '../replies/ceph.ts'
import { CrushMapReply } from '../replies/ceph-crush.ts'
import { type CephState, type CephStatus, CephStatusReply } from '../replies/ceph-status.ts'
import { DisksReply } from '../replies/host.ts'
import type { ApiReply } from '../replies/reply.ts'
import { type Api, type Client, send, startTask } from './api.ts'

type SafetyQuestion = { service: 'osd' | 'mon'; id: string | number; action: 'stop' | 'destroy' }

export const cephReads = ({ api, read }: Client) => ({
  /** Returns Ceph's setup state as seen by one node, including its status if it is running. */
  cephState: (node: string, options?: CallOptions) =>
    resolveCephState(read(CephStatusReply, api(options).nodes.$(node).ceph.status.$get())),
  /** Like `cephState`, but from whichever node responds. `not-installed` only applies to that node. */
  clusterCephState: (options?: CallOptions) =>
    resolveCephState(read(CephStatusReply, api(options).cluster.ceph.status.$get())),
  /**
   * Returns each node's Ceph version. Works without Ceph or its quorum, but only lists nodes once Ceph is initialized.
   */
  cephVersions: (options?: CallOptions) =>
    read(CephVersionsReply, api(options).cluster.ceph.metadata.$get({ scope: 'versions' })),
  /** Returns the `global` section of `ceph.conf`, with settings such as `public_network`. Works without quorum. */
  cephConfig: (node: string, options?: CallOptions) => read(CephConfigReply, getConfig(api(options), node)),
  /** Lists all monitors in the cluster. Works without quorum. */
  cephMonitors: (node: string, options?: CallOptions) =>
    read(CephMonitorsReply, api(options).nodes.$(node).ceph.mon.$get()),
  cephManagers: (node: string, options?: CallOptions) =>
    read(CephManagersReply, api(options).nodes.$(node).ceph.mgr.$get()),
  /** Lists all OSDs in the cluster with their nodes. Fails with `got timeout` if there is no active manager. */
  async cephOsds(node: string, options?: CallOptions): Promise<CephOsd[]> {
    const [osds, nodes] = await Promise.all([
      read(CephOsdsReply, api(options).nodes.$(node).ceph.osd.$get()),
      readOsdNodes({ api, read }, options),
    ])
    return osds.map((osd) => ({ ...osd, node: nodes.get(osd.id) }))
  },
  cephCrushMap: (node: string, options?: CallOptions) =>
    read(CrushMapReply, api(options).nodes.$(node).ceph.crush.$get()),
  /** Works without Ceph on the node. Fails with 501 before Proxmox VE 9.2, and on the first builds of 9.2. */
  cephReleases: (node: string, options?: CallOptions) =>
    read(CephReleasesReply, (api(options).nodes.$(node).ceph as AllCephPaths).releases.$get()),
  cephPools: (node: string, options?: CallOptions) =>
    read(
      CephPoolsReply,
      callPools(api(options), node, (pools) => pools.$get()),
    ),
  /** Lists the names of the cluster-wide flags that are set, such as `noout`. */
  cephFlags: (options?: CallOptions) => read(CephFlagsReply, api(options).cluster.ceph.flags.$get()),
  /** Asks Ceph whether a daemon can safely be stopped or destroyed. A nonexistent OSD is reported as safe to stop. */
  cephSafety: (node: string, question: SafetyQuestion, options?: CallOptions) =>
    read(CephSafetyReply, api(options).nodes.$(node).ceph['cmd-safety'].$get(question)),
})

export const cephWrites = ({ api }: Client) => ({
  /**
   * Initializes Ceph. Calling it again keeps the replica counts (`size` and `min_size`) but overwrites the networks,
   * even on a running cluster.
   */
  initCeph: (node: string, params: Params, options?: CallOptions) =>
    send(api(options).nodes.$(node).ceph.init.$post(params)),
  /**
   * Creates a monitor. The first one also starts a manager. Wait for its task to finish before creating the next
   * monitor, or you will end up with two Ceph clusters.
   */
  createCephMonitor: (node: string, params: Params, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.mon.$(node).$post(params)),
  createCephManager: (node: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.mgr.$(node).$post()),
  /** Creates a pool. The task succeeds if the pool already exists, and it can fail but still leave the pool behind. */
  createCephPool: (node: string, params: Params, options?: CallOptions) =>
    startTask(callPools(api(options), node, (pools) => pools.$post(params))),
  setCephFlag: (flag: string, value: boolean, options?: CallOptions) =>
    send(api(options).cluster.ceph.flags.$(flag).$put({ value })),
  /** Tells Ceph to stop placing data on the OSD, and to move what it holds to the other OSDs. */
  markOsdOut: (node: string, osdId: number, options?: CallOptions) =>
    send(api(options).nodes.$(node).ceph.osd.$(osdId).out.$post()),
  markOsdIn: (node: string, osdId: number, options?: CallOptions) =>
    send(api(options).nodes.$(node).ceph.osd.$(osdId).in.$post()),
  /** `service` is a daemon on that node, such as `osd.2` or `mon.pve1`. */
  startCephService: (node: string, service: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.start.$post({ service })),
  stopCephService: (node: string, service: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.stop.$post({ service })),
})

export const cephRootWrites = ({ api }: Client) => ({
  /** Creates an OSD. The task finishes a few seconds before the OSD is up. */
  createOsd: (node: string, params: Params, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.osd.$post(params)),
  /**
   * Destroys an OSD. Proxmox requires it to be out and down, but doesn't check that its data has other copies. The task
   * succeeds even if the disk wasn't wiped.
   */
  destroyOsd: (node: string, osdId: number, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.osd.$(osdId).$delete({ cleanup: true })),
  wipeDisk: (node: string, devpath: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).disks.wipedisk.$put({ disk: devpath })),
})

type ReadClient = Pick<Client, 'api' | 'read'>

/**
 * Maps each OSD ID to its node. Proxmox doesn't forward the metadata call, so it fails if the node that we reach has no
 * Ceph installed. In that case we fall back to the disk lists.
 */
async function readOsdNodes({ api, read }: ReadClient, options?: CallOptions): Promise<Map<number, string>> {
  try {
    return await read(CephOsdNodesReply, api(options).cluster.ceph.metadata.$get())
  } catch (error) {
    const lacksCeph = error instanceof PveError && error.text.includes('binary not installed')
    if (!lacksCeph) throw error
    return findOsdNodesByDisks({ api, read }, options)
  }
}

/**
 * Maps each OSD ID to its node by listing every node's disks. Omits OSDs on dead disks or offline nodes, and any ID
 * that appears on two nodes.
 */
async function findOsdNodesByDisks({ api, read }: ReadClient, options?: CallOptions): Promise<Map<number, string>> {
  const versions = await read(CephVersionsReply, api(options).cluster.ceph.metadata.$get({ scope: 'versions' }))
  const lists = await requestEach(Object.keys(versions), async (node) => {
    const call = api(options).nodes.$(node).disks.list.$get({ 'include-partitions': true, skipsmart: true })
    const disks = await bestEffort(read(DisksReply, call), 'the OSDs are then named without their node', [])
    return disks.flatMap(({ osdIds }) => osdIds.map((id) => ({ id, node })))
  })

  const osds = lists.flat()
  const unambiguous = osds.filter(({ id, node }) => osds.every((other) => other.id !== id || other.node === node))
  return new Map(unambiguous.map(({ id, node }) => [id, node]))
}

const stateMessages = [
  [/binary not installed/, 'not-installed'],
  [/pveceph configuration not (?:initialized|enabled)/, 'not-initialized'],
  [/rados_connect failed - No such file or directory/, 'no-monitor'],
  [/got timeout|rados_connect failed - Connection timed out/, 'no-quorum'],
] as const

/** Converts the errors that mean "not set up" or "no quorum" into states, and rethrows all others. */
async function resolveCephState(status: Promise<CephStatus>): Promise<CephState> {
  try {
    return { state: 'running', status: await status }
  } catch (error) {
    if (!(error instanceof PveError) || error.status !== 500) throw error
    const match = stateMessages.find(([message]) => message.test(error.text))
    if (!match) throw error
    return { state: match[1] }
  }
}

type CephPaths = ReturnType<Api['nodes']['$']>['ceph']

/** Adds the paths from Proxmox VE 7.2 that were later renamed (`pools`, `config`), and `releases` from 9.2. */
type AllCephPaths = CephPaths & {
  pools: CephPaths['pool']
  config: CephPaths['cfg']['raw']
  releases: CephPaths['status']
}

function callPools(api: Api, node: string, call: (pools: CephPaths['pool']) => Promise<ApiReply>): Promise<ApiReply> {
  const ceph = api.nodes.$(node).ceph as AllCephPaths
  return fallBackToOldPath(call(ceph.pool), () => call(ceph.pools))
}

function getConfig(api: Api, node: string): Promise<ApiReply> {
  const ceph = api.nodes.$(node).ceph as AllCephPaths
  return fallBackToOldPath(ceph.cfg.raw.$get(), () => ceph.config.$get())
}

/** Retries on the old path after a 501. That is safe for writes too, because a 501 means that nothing happened. */
async function fallBackToOldPath(call: Promise<ApiReply>, callOldPath: () => Promise<ApiReply>): Promise<ApiReply> {
  try {
    return await call
  } catch (error) {
    if (error instanceof PveError && error.status === 501) return callOldPath()
    throw error
  }
}
