/**
 * The `quorum worker` command, which runs a worker process. Workers run the jobs that change Proxmox, and watch the
 * clusters.
 */
import type { Command } from 'commander'
import { addRequireKeyOption, loadSettings } from './load-settings.ts'
import { runUntilSignal } from './run-until-signal.ts'

export function configure(command: Command): void {
  addRequireKeyOption(command)
    .option('--root', "also run the jobs that need root's password, such as joining a cluster")
    .action(async ({ root = false }: { root?: boolean }) => {
      const settings = await loadSettings(root ? 'root-worker' : 'worker', command)
      const { startWorker } = await import('../worker/worker.ts')
      runUntilSignal(await startWorker({ ...settings, root }))
    })
}
