/**
 * Simulates copying a disk, for example in a clone or a migration. No data is copied: the task sleeps for as long as
 * the copy would take, and writes progress lines to its log.
 */
import { fail } from '../../base/fault.ts'
import { renderBytes } from '../../base/sizes.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import type { FoundVolume } from './storage-access.ts'
import { getFreeBytes, isThin } from './storage-volumes.ts'

/** The simulated copy speed, both between a node's own disks and over the storage network. */
const BYTES_PER_SECOND = 500e6

export const copySeconds = (bytes: number) => bytes / BYTES_PER_SECOND

/**
 * Sleeps for `seconds` in equal steps, and updates the task's progress after each. There are at most 100 steps, and
 * each lasts at least `stepSeconds` unless the whole wait is shorter.
 *
 * @param report Called after each step with the completed fraction (0 to 1) and the seconds that have passed.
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

/**
 * Simulates copying one disk. Throws qemu-img's error if the target is thin-provisioned and runs out of space.
 *
 * @param formatLogLine Builds each progress line from the bytes copied so far, the total bytes and the elapsed time.
 */
export async function copyDisk(
  task: TaskHandle,
  source: FoundVolume,
  target: FoundVolume,
  formatLogLine: (done: number, total: number, elapsedSeconds: number) => string,
) {
  const total = source.volume.size
  const dataBytes = source.volume.used ?? total
  const isThinTarget = isThin(target.entry)
  // A thick target has already reserved its whole size, so the data always fits.
  const availableBytes = isThinTarget ? getFreeBytes(target.backing) + (target.volume.used ?? 0) : dataBytes
  task.log(formatLogLine(0, total, 0))
  await waitInSteps(task, copySeconds(total), (fraction, elapsed) => {
    if (dataBytes * fraction > availableBytes) {
      throw fail(`qemu-img: error while writing at byte ${Math.floor(availableBytes)}: No space left on device`)
    }
    if (isThinTarget) target.volume.used = Math.max(target.volume.used ?? 0, Math.floor(dataBytes * fraction))
    task.log(formatLogLine(Math.floor(total * fraction), total, elapsed))
  })
}

/** Formats a progress line such as `transferred 1.2 GiB of 32.0 GiB (3.75%)`. */
export const transferred = (done: number, total: number) =>
  `transferred ${renderBytes(done)} of ${renderBytes(total)} (${((done / total) * 100).toFixed(2)}%)`
