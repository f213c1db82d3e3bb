/**
 * Simulates the file locks that allow only one task at a time to work on a guest. Clones of a guest can run in
 * parallel, because they share the lock. Based on `test/recordings/race.jsonl.gz`.
 *
 * For example, if a stop is requested while a shutdown is still waiting for the guest, the stop task logs
 * `trying to acquire lock...`. It fails with `got timeout` if the shutdown takes another ten seconds.
 *
 * These locks are local to a node. The `lock` key in a guest's configuration is a separate mechanism (see
 * `guest-configs.ts`).
 */
import { fail } from '../../base/fault.ts'
import type { NodeContext, SimNode } from '../../model/model.ts'
import type { Worker } from '../../system/tasks.ts'

const WAIT_SECONDS = 10
const POLL_SECONDS = 0.25

interface LockRequest {
  path: string
  /** Several tasks can hold a lock at the same time if they all request it as shared. */
  shared: boolean
  waitSeconds?: number | undefined
}

type Release = () => void

/**
 * Calls `run` while holding the guest's file lock. If the lock is busy, logs that and waits for up to `waitSeconds`
 * (ten by default) before throwing.
 */
export async function withGuestLock<T>(
  context: Pick<NodeContext, 'node'>,
  vmid: number,
  worker: Worker,
  run: () => Promise<T> | T,
  { shared = false, waitSeconds }: { shared?: boolean; waitSeconds?: number } = {},
): Promise<T> {
  return withLock(context.node, { path: `/var/lock/qemu-server/lock-${vmid}.conf`, shared, waitSeconds }, worker, run)
}

/**
 * Calls `run` while holding the guest's migration lock, so that a second migration has to wait. Other tasks are kept
 * away by the `lock` key in the guest's configuration instead.
 */
export const withMigrationLock = <T>(
  context: Pick<NodeContext, 'node'>,
  vmid: number,
  worker: Worker,
  run: () => Promise<T>,
) => withLock(context.node, { path: `/var/lock/pve-manager/pve-migrate-${vmid}`, shared: false }, worker, run)

async function withLock<T>(node: SimNode, request: LockRequest, worker: Worker, run: () => Promise<T> | T): Promise<T> {
  const release = await acquire(node, request, worker)
  try {
    return await run()
  } finally {
    release()
  }
}

async function acquire(node: SimNode, request: LockRequest, worker: Worker): Promise<Release> {
  if (isAvailable(node, request)) return takeLock(node, request)

  worker.log('trying to acquire lock...')
  for (let waitedSeconds = 0; waitedSeconds < (request.waitSeconds ?? WAIT_SECONDS); waitedSeconds += POLL_SECONDS) {
    await worker.sleep(POLL_SECONDS)
    if (!isAvailable(node, request)) continue

    worker.log(' OK')
    return takeLock(node, request)
  }
  throw fail(`can't lock file '${request.path}' - got timeout`)
}

function isAvailable(node: SimNode, { path, shared }: LockRequest): boolean {
  const lock = node.guestLocks?.get(path)
  return lock === undefined || (shared && lock.shared)
}

function takeLock(node: SimNode, { path, shared }: LockRequest): Release {
  node.guestLocks ??= new Map()
  const locks = node.guestLocks
  const lock = locks.get(path) ?? { shared, holders: 0 }
  lock.holders += 1
  locks.set(path, lock)

  return () => {
    lock.holders -= 1
    if (lock.holders === 0 && locks.get(path) === lock) locks.delete(path)
  }
}
