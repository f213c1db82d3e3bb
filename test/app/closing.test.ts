import { expect, onTestFinished, test, vi } from 'vitest'
import { waitForClosing } from '../../src/app/worker/closing.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'

test('a worker stops at SIGTERM although Redis is down', async () => {
  const installation = await TestInstallation.start()
  onTestFinished(() => installation.close())
  const worker = await installation.worker('closing')
  await installation.redis.kill9()
  await until(() => worker.log.join().includes('job runner'), 'the worker to notice')
  await worker.stop()
  expect(() => process.kill(worker.pid, 0)).toThrow('ESRCH')
})

test('a stopping worker waits for its job, however long that takes', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  let isRunning = true
  const ended = vi.fn()
  void waitForClosing(new Promise(() => {}), () => isRunning).then(ended)
  await vi.advanceTimersByTimeAsync(3600_000)
  expect(ended).not.toHaveBeenCalled()
  isRunning = false
  await vi.advanceTimersByTimeAsync(10_000)
  expect(ended).toHaveBeenCalled()
})
