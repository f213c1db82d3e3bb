import { onTestFinished, test } from 'vitest'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { Channel } from './installation.ts'
import { playTuesday } from './tuesday.ts'

test('the daily work of a small team in the web chat, in Spanish', async () => {
  const installation = await TestInstallation.start({ speed: 50 })
  onTestFinished(() => installation.close())
  await installation.localWorker('tuesday', {}, { tempo: 5 })
  const channel = new Channel(await installation.bot('tuesday'))

  let last = await channel.type('language es')
  const textOf = (card: typeof last) => {
    last = card
    return JSON.stringify(card)
  }
  await playTuesday(
    installation,
    { type: (line) => channel.type(line).then(textOf), press: (label) => channel.press(last, label).then(textOf) },
    'es',
  )
})
