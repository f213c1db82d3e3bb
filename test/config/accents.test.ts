import { expect, test } from 'vitest'
import { requests } from '../../src/chat/web/requests.ts'
import { load } from './files.ts'

const decomposed = 'José'.normalize('NFD')

test('names in quorum.yaml are composed, and secrets stay as they are', () => {
  const config = load(
    `clusters: [{ name: main, endpoints: [10.0.0.1], token: { id: quorum@pve!bot, secret: s }, root: { password: ${decomposed} } }]
people: [{ name: ${decomposed}, ids: ["web:${decomposed}"] }]
roles: [{ role: admin, who: [${decomposed}] }]
oncall: { rotation: { everyone: [José] } }`,
    'root-worker',
  )

  expect(config.people).toMatchObject([{ name: 'José', ids: ['web:José'] }])
  expect(config.roles).toMatchObject([{ who: ['José'] }])
  expect(config.clusters[0]?.root?.password?.reveal()).toBe(decomposed)
})

test("the web chat's user and channel are composed", () => {
  const message = requests.message.parse({ user: decomposed, channel: decomposed, text: 'status' })
  expect(message).toMatchObject({ user: 'web:José', channel: 'José' })
})
