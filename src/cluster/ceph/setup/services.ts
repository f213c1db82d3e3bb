/** The steps of a Ceph setup that need only an API token, not root: configuration, monitors, managers, pool and storage. */
import { Refused } from '../../../core/errors.ts'
import { shellLine } from '../../../core/shell.ts'
import { copyCount, type Layout, minCopyCount } from './layout.ts'
import { createOsdLine, wipeLine } from './osds.ts'
import { installLine } from './packages.ts'
import { areAllPgs, readStatus, type StepContext, startsWithinMs, waitFor } from './wait.ts'

const poolSizes = { size: copyCount, min_size: minCopyCount }
/** Proxmox's default of 128 causes a health warning on a small cluster. The autoscaler raises the number later. */
const firstPgCount = 32

export async function initCeph(
  { change, proxmox }: StepContext<'init'>,
  { firstNode, network }: Layout,
): Promise<void> {
  await change('init', {
    call: `POST /nodes/${firstNode}/ceph/init`,
    isDone: async () => (await proxmox.cephState(firstNode)).state !== 'not-initialized',
    send: () => proxmox.initCeph(firstNode, { network, ...poolSizes }),
  })
}

/** Returns when the monitor is in the quorum. Two first monitors at once would found two clusters. */
export async function createMonitor(context: StepContext<'monitor'>, node: string, round: number): Promise<void> {
  const { proxmox, effect, follow, step } = context
  const send = (): Promise<string> => proxmox.createCephMonitor(node, {})
  const hasJoined = async (): Promise<boolean | undefined> =>
    (await readStatus(proxmox, node))?.monitors.some(({ name, isInQuorum }) => name === node && isInQuorum)

  async function create(): Promise<void> {
    const task = await effect('monitor', { node, types: ['cephcreatemon'], id: `mon.${node}`, send }, round)
    await follow('monitor', task)
    if (!(await waitFor(context, startsWithinMs, hasJoined))) throw new Refused('ceph-monitor-outside', { node })
  }

  await step('monitor', create, round)
}

export async function createManager(context: StepContext<'manager'>, node: string, round: number): Promise<void> {
  const { proxmox, effect, follow, step } = context
  const send = (): Promise<string> => proxmox.createCephManager(node)
  const isRunning = async (): Promise<boolean> =>
    (await proxmox.cephManagers(node)).some(
      (manager) => manager.node === node && ['active', 'standby'].includes(manager.state),
    )

  async function create(): Promise<void> {
    const task = await effect('manager', { node, types: ['cephcreatemgr'], id: `mgr.${node}`, send }, round)
    await follow('manager', task)
    if (!(await waitFor(context, startsWithinMs, isRunning)))
      throw new Refused('ceph-no-result', { node, action: 'pveceph mgr create' })
  }

  await step('manager', create, round)
}

/** Creates the pool with its storage, and returns when it can take data. */
export async function createPool(
  context: StepContext<'pool'>,
  { firstNode: node, storage: name }: Layout,
): Promise<void> {
  const { proxmox, effect, follow, step } = context

  async function send(): Promise<string> {
    // Proxmox would change the settings of an existing pool and report success.
    if ((await proxmox.cephPools(node)).some((pool) => pool.name === name))
      throw new Refused('ceph-name-taken', { name })

    return proxmox.createCephPool(node, {
      name,
      ...poolSizes,
      pg_num: firstPgCount,
      pg_autoscale_mode: 'on',
      add_storages: true,
    })
  }

  async function isActive(): Promise<boolean> {
    const [pools, status] = await Promise.all([proxmox.cephPools(node), readStatus(proxmox, node)])
    const isAsPlanned = pools.some(
      (pool) => pool.name === name && pool.size === copyCount && pool.minSize === minCopyCount,
    )
    return isAsPlanned && status?.poolCount === pools.length && areAllPgs(status, 'active')
  }

  await step('pool', async () => {
    const task = await effect('pool', { node, types: ['cephcreatepool'], id: name, send })
    await follow('pool', task)
    if (!(await waitFor(context, startsWithinMs, isActive)))
      throw new Refused('ceph-no-result', { node, action: poolLine(name) })
  })
}

export async function addStorage({ change, proxmox }: StepContext<'pool'>, { storage }: Layout): Promise<void> {
  await change('pool', {
    call: 'POST /storage',
    id: storage,
    isDone: async () => (await proxmox.storageConfig()).some((config) => config.storage === storage),
    send: () => proxmox.createStorage({ storage, type: 'rbd', pool: storage, content: 'images,rootdir' }),
  })
}

export const poolLine = (name: string): string =>
  shellLine`pveceph pool create ${name} --size ${copyCount} --min_size ${minCopyCount} --pg_num ${firstPgCount} --pg_autoscale_mode on --add_storages 1`

/** The shell lines that do the whole setup by hand. */
export function setupLines(layout: Layout, installOptions: string[]): string[] {
  const { storage, network, disks } = layout
  const lines = layout.installNodes.map((node) => `${installLine(installOptions)}   # ${node}`)
  if (layout.needsInit) lines.push(shellLine`pveceph init --network ${network}`)

  lines.push(
    ...layout.monitorNodes.map((node) => `pveceph mon create   # ${node}`),
    ...layout.managerNodes.map((node) => `pveceph mgr create   # ${node}`),
    ...disks.filter(({ hasData }) => hasData).map(wipeLine),
    ...disks.map((disk) => `${createOsdLine(disk)}   # ${disk.node}`),
  )

  if (layout.storageStep === 'create-pool') lines.push(poolLine(storage))
  if (layout.storageStep === 'add-storage')
    lines.push(shellLine`pvesm add rbd ${storage} --pool ${storage} --content images,rootdir`)
  return lines
}
