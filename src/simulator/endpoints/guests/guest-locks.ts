/**
 * File locks of a node: only one task at a time works on a guest, but several clones of it can run together. Recorded
 * in test/recordings/race.jsonl.gz.
 *
 * For example, a stop that is sent while a shutdown waits for the guest logs `trying to acquire lock...`, and fails
 * with `got timeout` if the shutdown takes ten more seconds. These locks exist only on the node. The key `lock` in a
 * guest's configuration is another mechanism, in guest-configs.ts.
 */
import { fail } from '../../base/fault.ts'
import type { NodeContext, SimNode } from '../../model/model.ts'
import type { Worker } from '../../system/tasks.ts'

const WAIT_SECONDS = 10
const POLL_SECONDS = 0.25

interface LockRequest {
  path: string
  /** Several tasks can hold a lock together if all of them ask for a shared one. */
  shared: boolean
  waitSeconds?: number | undefined
}

type Release = () => void

/** Waits up to ten seconds for the lock, and logs that it waits. */
export async function withGuestLock<T>(
  place: Pick<NodeContext, 'node'>,
  vmid: number,
  worker: Worker,
  run: () => Promise<T> | T,
  { shared = false, waitSeconds }: { shared?: boolean; waitSeconds?: number } = {},
): Promise<T> {
  return withLock(place.node, { path: `/var/lock/qemu-server/lock-${vmid}.conf`, shared, waitSeconds }, worker, run)
}

/** A second migration of the same guest waits for this lock. For other tasks the guest has the `lock` in its configuration. */
export const withMigrationLock = <T>(
  place: Pick<NodeContext, 'node'>,
  vmid: number,
  worker: Worker,
  run: () => Promise<T>,
) => withLock(place.node, { path: `/var/lock/pve-manager/pve-migrate-${vmid}`, shared: false }, worker, run)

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
