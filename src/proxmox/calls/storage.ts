import { type Api, type Client, send, startTask } from '../api.ts'
import { PveError } from '../errors.ts'
import type { CallOptions, Params } from '../port.ts'
import {
  AppliancesReply,
  type Scan,
  StorageActiveReply,
  StorageConfigReply,
  StorageHistoryReply,
  type StorageState,
  scanReply,
  UrlFactsReply,
  VolumeGroupsReply,
  VolumesReply,
  ZfsPoolReply,
} from '../replies/storage.ts'

const storageAt = (api: Api, node: string, storage: string) => api.nodes.$(node).storage.$(storage)

export const storageReads = ({ api, read }: Client) => ({
  storageConfig: (o?: CallOptions) => read(StorageConfigReply, api(o).storage.$get()),
  storageContents: (node: string, storage: string, content?: string, o?: CallOptions) =>
    read(VolumesReply, storageAt(api(o), node, storage).content.$get({ content })),
  async storageState(node: string, storage: string, o?: CallOptions): Promise<StorageState> {
    const at = storageAt(api(o), node, storage)
    try {
      const state = await read(StorageActiveReply, at.status.$get())
      if (state.active) return state
      // The status does not contain the reason, but a list of its contents fails with it.
      await at.content.$get()
      return { active: false }
    } catch (error) {
      if (error instanceof PveError && error.status === 500) return { active: false, line: error.text }
      throw error
    }
  },
  /** Its usage during the last month, oldest first. */
  storageHistory: (node: string, storage: string, o?: CallOptions) =>
    read(StorageHistoryReply, storageAt(api(o), node, storage).rrddata.$get({ timeframe: 'month' })),
  volumeGroups: (node: string, o?: CallOptions) => read(VolumeGroupsReply, api(o).nodes.$(node).disks.lvm.$get()),
  zfsPool: (node: string, pool: string, o?: CallOptions) =>
    read(ZfsPoolReply, api(o).nodes.$(node).disks.zfs.$(pool).$get()),
  urlFacts: (node: string, url: string, o?: CallOptions) =>
    read(UrlFactsReply, api(o).nodes.$(node)['query-url-metadata'].$get({ url })),
  appliances: (node: string, o?: CallOptions) => read(AppliancesReply, api(o).nodes.$(node).aplinfo.$get()),
})

/** Changes of storage.cfg start no task. */
export const storageWrites = ({ api, read }: Client) => ({
  /** Names of exports, targets, volume groups or pools. It changes nothing, but requires the right to add storages. */
  scanStorage: (node: string, what: Scan, params?: Params, o?: CallOptions) =>
    read(scanReply(what), api(o).nodes.$(node).scan[what].$get(params)),
  createStorage: (params: Params, o?: CallOptions) => send(api(o).storage.$post(params)),
  updateStorage: (storage: string, params: Params, o?: CallOptions) => send(api(o).storage.$(storage).$put(params)),
  deleteStorage: (storage: string, o?: CallOptions) => send(api(o).storage.$(storage).$delete()),
  unprotectVolume: (node: string, storage: string, volid: string, o?: CallOptions) =>
    send(storageAt(api(o), node, storage).content.$(volid).$put({ protected: false })),
  deleteVolume: (node: string, volid: string, o?: CallOptions) =>
    startTask(
      storageAt(api(o), node, volid.split(':')[0] ?? '')
        .content.$(volid)
        .$delete(),
    ),
  downloadUrl: (node: string, storage: string, params: Params, o?: CallOptions) =>
    startTask(storageAt(api(o), node, storage)['download-url'].$post(params)),
  downloadAppliance: (node: string, storage: string, template: string, o?: CallOptions) =>
    startTask(api(o).nodes.$(node).aplinfo.$post({ storage, template })),
})
