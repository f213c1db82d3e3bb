/** Copies of disks: how long they take, and the progress in the task log. */
import { fail } from '../../base/fault.ts'
import { renderBytes } from '../../base/sizes.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import type { FoundVolume } from './storage-access.ts'
import { getFreeBytes, isThin } from './storage-volumes.ts'

/** Between disks of one node, or to the storage network. */
const BYTES_PER_SECOND = 500e6

export const copySeconds = (bytes: number) => bytes / BYTES_PER_SECOND

/**
 * Waits in up to a hundred steps of at least `stepSeconds`. After each step `report` gets the part that is done (0 to 1) and
 * the seconds so far.
 */
export async function waitInSteps(
  task: Pick<TaskHandle, 'sleep' | 'progress'>,
  seconds: number,
  report: (done: number, elapsedSeconds: number) => void,
  stepSeconds = 1,
) {
  const steps = Math.max(1, Math.min(100, Math.floor(seconds / stepSeconds)))
  for (let step = 1; step <= steps; step++) {
    await task.sleep(seconds / steps)
    report(step / steps, (seconds * step) / steps)
    task.progress(Math.floor((100 * step) / steps))
  }
}

/** Copies one disk. Throws qemu-img's error if a thin target is full. `line` is the text of the log line for a step. */
export async function copyDisk(
  task: TaskHandle,
  source: FoundVolume,
  target: FoundVolume,
  line: (done: number, total: number, elapsedSeconds: number) => string,
) {
  const total = source.volume.size
  const written = source.volume.used ?? total
  const thin = isThin(target.entry)
  const room = thin ? getFreeBytes(target.backing) + (target.volume.used ?? 0) : written
  task.log(line(0, total, 0))
  await waitInSteps(task, copySeconds(total), (done, elapsed) => {
    if (written * done > room) {
      throw fail(`qemu-img: error while writing at byte ${Math.floor(room)}: No space left on device`)
    }
    if (thin) target.volume.used = Math.max(target.volume.used ?? 0, Math.floor(written * done))
    task.log(line(Math.floor(total * done), total, elapsed))
  })
}

/** `transferred 1.2 GiB of 32.0 GiB (3.75%)` */
export const transferred = (done: number, total: number) =>
  `transferred ${renderBytes(done)} of ${renderBytes(total)} (${((done / total) * 100).toFixed(2)}%)`
