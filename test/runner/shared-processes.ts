/**
 * The Vitest pool for the long tests, in which each process runs several files in turn. A new process needs about ten
 * seconds of CPU time to load Quorum and compile its hot code, which is more than most files need for their tests.
 *
 * A process is replaced after a file that failed or left something running, since that could disturb the next file.
 * file-usage.ts detects what was left running.
 */
import { ForksPoolWorker, type PoolRunnerInitializer, type PoolTask, type WorkerRequest } from 'vitest/node'
import { Admission } from './admission.ts'

const poolName = 'shared-processes'

/**
 * Files that need a fresh process. They limit the CPU time of single calls, which must not include collecting the
 * garbage of earlier files.
 */
const filesForNewProcess = ['/app/hostile-text.long.test.ts', '/proof/proof.long.test.ts']

const admission = new Admission()

class SharedProcess extends ForksPoolWorker {
  override readonly name = poolName
  #lastPaths: string[] = []

  override async start(): Promise<void> {
    await super.start()
    this.on('exit', () => admission.leave(this))
    this.on('message', ({ type }) => {
      if (type === 'testfileFinished') admission.leave(this)
    })
  }

  /** Delays each `run` request until `admission` lets another file start. */
  override send(message: WorkerRequest): void {
    if (message.type === 'run') {
      this.#lastPaths = message.context.files.map(({ filepath }) => filepath)
      admission.enter(this, () => super.send(message))
    } else {
      super.send(message)
    }
  }

  override stop(): Promise<void> {
    admission.leave(this)
    return super.stop()
  }

  canReuse({ project, context }: PoolTask): boolean {
    const needsNewProcess = context.files.some(({ filepath }) =>
      filesForNewProcess.some((end) => filepath.endsWith(end)),
    )
    if (needsNewProcess) return false

    const lastFiles = project.vitest.state.getFiles(this.#lastPaths)
    return lastFiles.every(({ result, meta }) => result?.state === 'pass' && meta.leftovers?.length === 0)
  }
}

export const sharedProcesses: PoolRunnerInitializer = {
  name: poolName,
  createPoolWorker: (options) => new SharedProcess(options),
}
