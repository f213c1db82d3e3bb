/**
 * The calls for Ceph, the distributed storage that Proxmox can run on its nodes.
 *
 * An OSD is the daemon of one disk. Monitors hold the cluster's map and answer only while a majority of them, a quorum,
 * agrees. Managers collect statistics. The CRUSH map says where the copies of the data go.
 *
 * Proxmox has no call that says how far Ceph is set up, so the state is read from the error of the status call:
 * `binary not installed`, for example, becomes `not-installed`. Two paths had other names in Proxmox VE 7.2, and are
 * tried under those after a 501.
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
  /** Ceph as one node sees it, with the status if it runs. */
  cephState: (node: string, options?: CallOptions) =>
    resolveCephState(read(CephStatusReply, api(options).nodes.$(node).ceph.status.$get())),
  /** The same from whichever node answers: `not-installed` says nothing about the others. */
  clusterCephState: (options?: CallOptions) =>
    resolveCephState(read(CephStatusReply, api(options).cluster.ceph.status.$get())),
  /** The version by node, also without Ceph or its quorum. A node is listed only once Ceph is initialized. */
  cephVersions: (options?: CallOptions) =>
    read(CephVersionsReply, api(options).cluster.ceph.metadata.$get({ scope: 'versions' })),
  /** The section `global` of ceph.conf: `public_network`, `osd_pool_default_size`, … It needs no quorum. */
  cephConfig: (node: string, options?: CallOptions) => read(CephConfigReply, getConfig(api(options), node)),
  /** All monitors of the cluster. It needs no quorum. */
  cephMonitors: (node: string, options?: CallOptions) =>
    read(CephMonitorsReply, api(options).nodes.$(node).ceph.mon.$get()),
  cephManagers: (node: string, options?: CallOptions) =>
    read(CephManagersReply, api(options).nodes.$(node).ceph.mgr.$get()),
  /** All OSDs of the cluster. Without an active manager it fails with `got timeout`. */
  async cephOsds(node: string, options?: CallOptions): Promise<CephOsd[]> {
    const [osds, nodes] = await Promise.all([
      read(CephOsdsReply, api(options).nodes.$(node).ceph.osd.$get()),
      readOsdNodes({ api, read }, options),
    ])
    return osds.map((osd) => ({ ...osd, node: nodes.get(osd.id) }))
  },
  cephCrushMap: (node: string, options?: CallOptions) =>
    read(CrushMapReply, api(options).nodes.$(node).ceph.crush.$get()),
  /** It needs no Ceph on the node. Before Proxmox VE 9.2, and in its first builds, it fails with 501. */
  cephReleases: (node: string, options?: CallOptions) =>
    read(CephReleasesReply, (api(options).nodes.$(node).ceph as AllCephPaths).releases.$get()),
  cephPools: (node: string, options?: CallOptions) =>
    read(
      CephPoolsReply,
      callPools(api(options), node, (pools) => pools.$get()),
    ),
  /** The names of the flags that are set. */
  cephFlags: (options?: CallOptions) => read(CephFlagsReply, api(options).cluster.ceph.flags.$get()),
  /** Ceph's own verdict on one daemon. It also calls an OSD that does not exist safe to stop. */
  cephSafety: (node: string, question: SafetyQuestion, options?: CallOptions) =>
    read(CephSafetyReply, api(options).nodes.$(node).ceph['cmd-safety'].$get(question)),
})

export const cephWrites = ({ api }: Client) => ({
  /** A second call keeps the sizes and overwrites the networks, also those of a running cluster. */
  initCeph: (node: string, params: Params, options?: CallOptions) =>
    send(api(options).nodes.$(node).ceph.init.$post(params)),
  /** The first monitor also starts a manager. Its task must end before the next starts, or there will be two clusters. */
  createCephMonitor: (node: string, params: Params, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.mon.$(node).$post(params)),
  createCephManager: (node: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.mgr.$(node).$post()),
  /** The task ends OK for a pool that exists, and can fail and leave the pool behind. */
  createCephPool: (node: string, params: Params, options?: CallOptions) =>
    startTask(callPools(api(options), node, (pools) => pools.$post(params))),
  setCephFlag: (flag: string, value: boolean, options?: CallOptions) =>
    send(api(options).cluster.ceph.flags.$(flag).$put({ value })),
  markOsdOut: (node: string, osdId: number, options?: CallOptions) =>
    send(api(options).nodes.$(node).ceph.osd.$(osdId).out.$post()),
  markOsdIn: (node: string, osdId: number, options?: CallOptions) =>
    send(api(options).nodes.$(node).ceph.osd.$(osdId).in.$post()),
  /** `service` is a daemon of that node, such as `osd.2` or `mon.pve1`. */
  startCephService: (node: string, service: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.start.$post({ service })),
  stopCephService: (node: string, service: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.stop.$post({ service })),
})

export const cephRootWrites = ({ api }: Client) => ({
  /** The task ends some seconds before the OSD is up. */
  createOsd: (node: string, params: Params, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.osd.$post(params)),
  /** Proxmox requires it to be out and down, but does not look for other copies. The task ends OK even if the disk was not wiped. */
  destroyOsd: (node: string, osdId: number, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).ceph.osd.$(osdId).$delete({ cleanup: true })),
  wipeDisk: (node: string, devpath: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).disks.wipedisk.$put({ disk: devpath })),
})

type ReadClient = Pick<Client, 'api' | 'read'>

/** Proxmox passes the call for the metadata on to no other node, so it fails on an endpoint that only runs guests. */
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
 * Finds the node of each OSD in the nodes' lists of disks. It leaves out the OSDs of dead disks and offline nodes, and
 * an id that is on disks of two nodes.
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

/** Turns the errors that mean "not set up" or "no quorum" into states, and throws all others. */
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

/** With the paths of Proxmox VE 7.2, which later versions have renamed, and those that are new in 9.2. */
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

/** After 501 nothing has happened, so a write may be sent to the old path too. */
async function fallBackToOldPath(call: Promise<ApiReply>, callOldPath: () => Promise<ApiReply>): Promise<ApiReply> {
  try {
    return await call
  } catch (error) {
    if (error instanceof PveError && error.status === 501) return callOldPath()
    throw error
  }
}
