/**
 * File locks of a node: only one task at a time works on a guest, but several clones of it can run together. Recorded in
 * test/recordings/race.jsonl.gz.
 */
import { fail } from '../../fault.ts'
import type { NodeContext, SimNode } from '../../model.ts'
import type { Worker } from '../../tasks.ts'

const WAIT_SECONDS = 10
const POLL_SECONDS = 0.25

/** Waits up to ten seconds for the lock, and logs that it waits. */
export async function withGuestLock<T>(
  place: Pick<NodeContext, 'node'>,
  vmid: number,
  worker: Worker,
  run: () => Promise<T> | T,
  { shared = false }: { shared?: boolean } = {},
): Promise<T> {
  return withLock(place.node, `/var/lock/qemu-server/lock-${vmid}.conf`, worker, run, shared)
}

/** A second migration of the same guest waits for this lock. For other tasks the guest has the `lock` in its configuration. */
export const withMigrationLock = <T>(
  place: Pick<NodeContext, 'node'>,
  vmid: number,
  worker: Worker,
  run: () => Promise<T>,
) => withLock(place.node, `/var/lock/pve-manager/pve-migrate-${vmid}`, worker, run, false)

async function withLock<T>(
  node: SimNode,
  path: string,
  worker: Worker,
  run: () => Promise<T> | T,
  shared: boolean,
): Promise<T> {
  const release = await acquire(node, path, worker, shared)
  try {
    return await run()
  } finally {
    release()
  }
}

async function acquire(node: SimNode, path: string, worker: Worker, shared: boolean) {
  const release = tryLock(node, path, shared)
  if (release) return release
  worker.log('trying to acquire lock...')
  for (let waited = 0; waited < WAIT_SECONDS; waited += POLL_SECONDS) {
    await worker.sleep(POLL_SECONDS)
    const later = tryLock(node, path, shared)
    if (!later) continue
    worker.log(' OK')
    return later
  }
  throw fail(`can't lock file '${path}' - got timeout`)
}

/** Returns the function that releases the lock; undefined if another task holds it. */
function tryLock(node: SimNode, path: string, shared: boolean): (() => void) | undefined {
  node.guestLocks ??= new Map()
  const locks = node.guestLocks
  const held = locks.get(path)
  if (held && !(shared && held.shared)) return undefined
  const lock = held ?? { shared, holders: 0 }
  lock.holders += 1
  locks.set(path, lock)
  return () => {
    lock.holders -= 1
    if (lock.holders === 0 && locks.get(path) === lock) locks.delete(path)
  }
}
