import { expect, onTestFinished, test, vi } from 'vitest'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'

test('a worker stops at SIGTERM although Redis is down', async () => {
  // The fixture prints the errors that a worker logs. Here they are expected.
  const printing = vi.spyOn(console, 'error').mockImplementation(() => {})
  onTestFinished(() => printing.mockRestore())

  const installation = await TestInstallation.start()
  onTestFinished(() => installation.close())
  const worker = await installation.worker('closing')
  await installation.redis.kill9()
  await until(() => worker.log.join().includes('job runner'), 'the worker to notice')
  await worker.stop()
  expect(() => process.kill(worker.pid, 0)).toThrow('ESRCH')
})
