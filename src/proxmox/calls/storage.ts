/**
 * The Proxmox API calls for storages. A storage is defined once for the whole cluster in `storage.cfg`, but each node
 * connects to it separately, so we read its state and contents through a specific node. A volume is one item on a
 * storage, and has an ID (`volid`) such as `local:iso/debian.iso`.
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

/** A VMID that hardly any guest has. Filtering by it keeps the volume list short on any storage. */
const highestVmid = 999_999_999

export const storageReads = ({ api, read }: Client) => ({
  storageConfig: (options?: CallOptions) => read(StorageConfigReply, api(options).storage.$get()),
  storageContents: (node: string, storage: string, content?: string, options?: CallOptions) =>
    read(VolumesReply, storageAt(api(options), node, storage).content.$get({ content })),
  /** Returns whether the node can use the storage. If it can't, `line` has Proxmox's error message, if any. */
  async storageState(node: string, storage: string, options?: CallOptions): Promise<StorageState> {
    const storageApi = storageAt(api(options), node, storage)
    try {
      const state = await read(StorageActiveReply, storageApi.status.$get())
      if (state.active) return state
      // The status doesn't say why the storage is inactive, but listing its contents fails with the reason.
      await storageApi.content.$get()
      return { active: false }
    } catch (error) {
      if (error instanceof PveError && error.status === 500) return { active: false, line: error.text }
      throw error
    }
  },
  /** Makes the node check all of its storages now, or only those that hold one of the `content` types. */
  storageActivity: (node: string, options?: CallOptions, content?: string) =>
    read(StorageActivityReply, api(options).nodes.$(node).storage.$get({ content })),
  /**
   * Tests whether the node can list this storage. Unlike a status request, this doesn't wait for the node's other
   * storages. Note that listing an LVM storage succeeds even if its volume group is missing.
   */
  async tryStorage(node: string, storage: string, options?: CallOptions): Promise<StorageState> {
    try {
      await storageAt(api(options), node, storage).content.$get({ vmid: highestVmid })
      return { active: true }
    } catch (error) {
      if (error instanceof PveError && error.status === 500) return { active: false, line: error.text }
      throw error
    }
  },
  /** Returns the storage's usage over the last month, oldest first. */
  storageHistory: (node: string, storage: string, options?: CallOptions) =>
    read(StorageHistoryReply, storageAt(api(options), node, storage).rrddata.$get({ timeframe: 'month' })),
  volumeGroups: (node: string, options?: CallOptions) =>
    read(VolumeGroupsReply, api(options).nodes.$(node).disks.lvm.$get()),
  zfsPool: (node: string, pool: string, options?: CallOptions) =>
    read(ZfsPoolReply, api(options).nodes.$(node).disks.zfs.$(pool).$get()),
  /** Has the node look up the name, MIME type and size of the file at a URL, without downloading it. */
  urlFacts: (node: string, url: string, options?: CallOptions) =>
    read(UrlFactsReply, api(options).nodes.$(node)['query-url-metadata'].$get({ url })),
  /** Lists the container templates that Proxmox offers for download. */
  appliances: (node: string, options?: CallOptions) => read(AppliancesReply, api(options).nodes.$(node).aplinfo.$get()),
})

/** The write calls. Changes to `storage.cfg` don't start a task. */
export const storageWrites = ({ api, read }: Client) => ({
  /**
   * Lists the available exports, targets, volume groups or pools. This changes nothing, but requires the privilege to
   * add storages.
   */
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
