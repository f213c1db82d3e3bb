/**
 * The steps of `ceph setup` that only need an API token, not root: creating Ceph's configuration, the monitors (which
 * keep the cluster map and decide by majority), the managers (which report usage), the pool and its Proxmox storage.
 *
 * A Proxmox task can finish with OK before the daemon works. So each step that starts a task first waits for the task,
 * and then until Ceph itself shows the result. If the job crashes and is rerun, `step.run` skips the finished steps,
 * and `step.startTask` finds the task that was already started, so only the waiting is repeated.
 */
import { UserError } from '../../../core/errors.ts'
import { shellLine } from '../../../core/shell.ts'
import { copyCount, type Layout, minCopyCount } from './layout.ts'
import { createOsdLine, wipeLine } from './osds.ts'
import { installLine } from './packages.ts'
import { areAllPgs, readStatus, type StepContext, startTimeoutMs, waitForCeph } from './wait.ts'

const poolSizes = { size: copyCount, min_size: minCopyCount }
/**
 * The pool's initial number of placement groups (the shards of its data). Proxmox's default of 128 causes a health
 * warning on a small cluster, and the autoscaler raises the number later anyway.
 */
const initialPgCount = 32

export async function initCeph({ step, proxmox }: StepContext<'init'>, { firstNode, network }: Layout): Promise<void> {
  await step.change('init', {
    call: `POST /nodes/${firstNode}/ceph/init`,
    isDone: async () => (await proxmox.cephState(firstNode)).state !== 'not-initialized',
    send: () => proxmox.initCeph(firstNode, { network, ...poolSizes }),
  })
}

/**
 * Creates a monitor and waits until it has joined the quorum. Call this for one node at a time, because creating the
 * first two monitors concurrently would start two separate clusters.
 */
export async function createMonitor(context: StepContext<'monitor'>, node: string, iteration: number): Promise<void> {
  const { proxmox, step } = context
  const send = (): Promise<string> => proxmox.createCephMonitor(node, {})
  const hasJoined = async (): Promise<boolean | undefined> =>
    (await readStatus(proxmox, node))?.monitors.some(({ name, isInQuorum }) => name === node && isInQuorum)

  async function create(): Promise<void> {
    await step.task('monitor', { node, types: ['cephcreatemon'], id: `mon.${node}`, send }, iteration)
    if (!(await waitForCeph(context, startTimeoutMs, hasJoined))) throw new UserError('ceph-monitor-outside', { node })
  }

  await step.run('monitor', create, iteration)
}

export async function createManager(context: StepContext<'manager'>, node: string, iteration: number): Promise<void> {
  const { proxmox, step } = context
  const send = (): Promise<string> => proxmox.createCephManager(node)
  const isRunning = async (): Promise<boolean> =>
    (await proxmox.cephManagers(node)).some(
      (manager) => manager.node === node && ['active', 'standby'].includes(manager.state),
    )

  async function create(): Promise<void> {
    await step.task('manager', { node, types: ['cephcreatemgr'], id: `mgr.${node}`, send }, iteration)
    if (!(await waitForCeph(context, startTimeoutMs, isRunning)))
      throw new UserError('ceph-no-result', { node, action: 'pveceph mgr create' })
  }

  await step.run('manager', create, iteration)
}

/** Creates the pool and its Proxmox storage, and waits until the pool can accept data. */
export async function createPool(
  context: StepContext<'pool'>,
  { firstNode: node, storage: name }: Layout,
): Promise<void> {
  const { proxmox, step } = context

  async function send(): Promise<string> {
    // Check for an existing pool first, because Proxmox would change its settings and report success.
    if ((await proxmox.cephPools(node)).some((pool) => pool.name === name))
      throw new UserError('ceph-name-taken', { name })

    return proxmox.createCephPool(node, {
      name,
      ...poolSizes,
      pg_num: initialPgCount,
      pg_autoscale_mode: 'on',
      add_storages: true,
    })
  }

  async function isActive(): Promise<boolean> {
    const [pools, status] = await Promise.all([proxmox.cephPools(node), readStatus(proxmox, node)])
    const isAsPlanned = pools.some(
      (pool) => pool.name === name && pool.size === copyCount && pool.minSize === minCopyCount,
    )
    // Also compare the pool count, because a status from before the pool existed would show all PGs as active.
    return isAsPlanned && status?.poolCount === pools.length && areAllPgs(status, 'active')
  }

  await step.run('pool', async () => {
    await step.task('pool', { node, types: ['cephcreatepool'], id: name, send })
    if (!(await waitForCeph(context, startTimeoutMs, isActive)))
      throw new UserError('ceph-no-result', { node, action: createPoolLine(name) })
  })
}

export async function addStorage({ step, proxmox }: StepContext<'pool'>, { storage }: Layout): Promise<void> {
  await step.change('pool', {
    call: 'POST /storage',
    id: storage,
    isDone: async () => (await proxmox.storageConfig()).some((config) => config.storage === storage),
    send: () => proxmox.createStorage({ storage, type: 'rbd', pool: storage, content: 'images,rootdir' }),
  })
}

export const createPoolLine = (name: string): string =>
  shellLine`pveceph pool create ${name} --size ${copyCount} --min_size ${minCopyCount} --pg_num ${initialPgCount} --pg_autoscale_mode on --add_storages 1`

/**
 * Returns the shell commands that would perform the whole setup manually. A trailing `# pve1` says where to run one.
 */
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

  if (layout.storageStep === 'create-pool') lines.push(createPoolLine(storage))
  if (layout.storageStep === 'add-storage')
    lines.push(shellLine`pvesm add rbd ${storage} --pool ${storage} --content images,rootdir`)
  return lines
}
