import { expect, test } from 'vitest'
import { createPathRemover } from '../../../src/chat/http/public-path.ts'
import { pageAssets } from '../../../src/chat/web/page/assets.ts'

test.each([
  ['/quorum', '/quorum/api/me?a=b', '/api/me?a=b'],
  ['/quorum', '/api/me', '/api/me'],
  ['/quorum', '//api/me', '/api/me'],
  ['/quorum', '/quorum', '/'],
  ['/quorum', '/quorum?language=es', '/?language=es'],
  ['/p', '/page.css', '/page.css'],
  ['/api', '/api/me', '/api/me'],
])('below %s, a request for %s reaches %s', (publicPath, target, expected) => {
  expect(createPathRemover(publicPath, ['/', '/page.css', '/api/me'])(target)).toBe(expected)
})

test('every file that the page names, also for the course and the lab, is served below its path', () => {
  const assets = pageAssets({ signIn: 'link', course: 'on', cluster: 'lab' })
  const served = [...assets.keys()].map((path) => `/quorum${path}`)

  const named = [...assets].flatMap(([path, { body }]) => {
    const addresses = [...String(body).matchAll(/["'(]([./][\w./-]+\.(?:js|css|svg|png|woff2))["')]/g)]
    // An import is relative to its module, and an address in markup to the page.
    return addresses.map(([, address = '']) => {
      const base = address.endsWith('.js') ? path : '/'
      return new URL(address, `https://example.org/quorum${base}`).pathname
    })
  })

  expect(named).toEqual(expect.arrayContaining(['/quorum/core/table.js', '/quorum/page/course/lesson.css']))
  expect(named.filter((path) => !served.includes(path))).toEqual([])
})
