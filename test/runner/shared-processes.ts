/**
 * The pool of the long tests. Loading Quorum and compiling its hot code takes a new process about ten seconds of processor time,
 * which is more than most files need for their tests. So a process runs one file after the other.
 *
 * It is replaced after a file that has failed or has left something running, which could disturb the next one. file-usage.ts looks
 * for that.
 */
import { ForksPoolWorker, type PoolRunnerInitializer, type PoolTask, type WorkerRequest } from 'vitest/node'
import { Admission } from './admission.ts'

const poolName = 'shared-processes'

/** These limit the processor time of single calls, and must not pay for collecting the garbage of earlier files. */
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
