import { expect, onTestFinished, test, vi } from 'vitest'
import { waitForClosing } from '../../../src/app/worker/closing.ts'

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
