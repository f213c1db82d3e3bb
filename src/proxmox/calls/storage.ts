/**
 * The calls for storages. A storage is defined once for the whole cluster, in `storage.cfg`, but each node connects to
 * it separately, so its state and contents are read through a node. A volume is one item on a storage, with an id
 * (`volid`) such as `local:iso/debian.iso`.
 */
import { PveError } from '../errors/errors.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  AppliancesReply,
  type Scan,
  StorageActiveReply,
  StorageActivityReply,
  StorageConfigReply,
  StorageHistoryReply,
  type StorageState,
  scanReply,
  UrlFactsReply,
  VolumeGroupsReply,
  VolumesReply,
  ZfsPoolReply,
} from '../replies/storage.ts'
import { type Api, type Client, send, startTask } from './api.ts'

const storageAt = (api: Api, node: string, storage: string) => api.nodes.$(node).storage.$(storage)

/** Hardly any guest has it, so a list of its volumes is short on every storage. */
const highestVmid = 999_999_999

export const storageReads = ({ api, read }: Client) => ({
  storageConfig: (options?: CallOptions) => read(StorageConfigReply, api(options).storage.$get()),
  storageContents: (node: string, storage: string, content?: string, options?: CallOptions) =>
    read(VolumesReply, storageAt(api(options), node, storage).content.$get({ content })),
  async storageState(node: string, storage: string, options?: CallOptions): Promise<StorageState> {
    const storageApi = storageAt(api(options), node, storage)
    try {
      const state = await read(StorageActiveReply, storageApi.status.$get())
      if (state.active) return state
      // The status does not contain the reason, but a list of its contents fails with it.
      await storageApi.content.$get()
      return { active: false }
    } catch (error) {
      if (error instanceof PveError && error.status === 500) return { active: false, line: error.text }
      throw error
    }
  },
  /** The node tries each of its storages now, or only those for one of the types in `content`. */
  storageActivity: (node: string, options?: CallOptions, content?: string) =>
    read(StorageActivityReply, api(options).nodes.$(node).storage.$get({ content })),
  /** Whether the node can list this storage. Unlike its status, that waits for no other storage. LVM lists a missing group too. */
  async tryStorage(node: string, storage: string, options?: CallOptions): Promise<StorageState> {
    try {
      await storageAt(api(options), node, storage).content.$get({ vmid: highestVmid })
      return { active: true }
    } catch (error) {
      if (error instanceof PveError && error.status === 500) return { active: false, line: error.text }
      throw error
    }
  },
  /** Its usage during the last month, oldest first. */
  storageHistory: (node: string, storage: string, options?: CallOptions) =>
    read(StorageHistoryReply, storageAt(api(options), node, storage).rrddata.$get({ timeframe: 'month' })),
  volumeGroups: (node: string, options?: CallOptions) =>
    read(VolumeGroupsReply, api(options).nodes.$(node).disks.lvm.$get()),
  zfsPool: (node: string, pool: string, options?: CallOptions) =>
    read(ZfsPoolReply, api(options).nodes.$(node).disks.zfs.$(pool).$get()),
  urlFacts: (node: string, url: string, options?: CallOptions) =>
    read(UrlFactsReply, api(options).nodes.$(node)['query-url-metadata'].$get({ url })),
  appliances: (node: string, options?: CallOptions) => read(AppliancesReply, api(options).nodes.$(node).aplinfo.$get()),
})

/** Changes of storage.cfg start no task. */
export const storageWrites = ({ api, read }: Client) => ({
  /** Names of exports, targets, volume groups or pools. It changes nothing, but requires the right to add storages. */
  scanStorage: (node: string, what: Scan, params?: Params, options?: CallOptions) =>
    read(scanReply(what), api(options).nodes.$(node).scan[what].$get(params)),
  createStorage: (params: Params, options?: CallOptions) => send(api(options).storage.$post(params)),
  updateStorage: (storage: string, params: Params, options?: CallOptions) =>
    send(api(options).storage.$(storage).$put(params)),
  deleteStorage: (storage: string, options?: CallOptions) => send(api(options).storage.$(storage).$delete()),
  unprotectVolume: (node: string, storage: string, volid: string, options?: CallOptions) =>
    send(storageAt(api(options), node, storage).content.$(volid).$put({ protected: false })),
  deleteVolume: (node: string, volid: string, options?: CallOptions) =>
    startTask(
      storageAt(api(options), node, volid.split(':')[0] ?? '')
        .content.$(volid)
        .$delete(),
    ),
  downloadUrl: (node: string, storage: string, params: Params, options?: CallOptions) =>
    startTask(storageAt(api(options), node, storage)['download-url'].$post(params)),
  downloadAppliance: (node: string, storage: string, template: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).aplinfo.$post({ storage, template })),
})
