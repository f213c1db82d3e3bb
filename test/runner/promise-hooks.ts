/**
 * A set-up file that switches Node's promise hooks off again after each test file.
 *
 * Before Node 24, the first use of an `AsyncLocalStorage` makes every later promise of the process several times as
 * costly. A job uses one for its writes, and test files share processes, so all files after the first job would pay for
 * it.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { afterAll } from 'vitest'

const usedStorages = new Set<AsyncLocalStorage<unknown>>()
const { run } = AsyncLocalStorage.prototype

AsyncLocalStorage.prototype.run = new Proxy(run, {
  apply(target, storage, args) {
    usedStorages.add(storage)
    return Reflect.apply(target, storage, args)
  },
})

afterAll(() => {
  AsyncLocalStorage.prototype.run = run
  // The next call of `run` enables a storage again.
  for (const storage of usedStorages) storage.disable()
})
