import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const read = (file: string) => JSON.parse(readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8'))

// npm replaces this host, and no other, with the registry that a user has configured.
test('package-lock.json has the public address of every package, and none of a mirror', () => {
  for (const [path, { resolved }] of Object.entries<{ resolved?: string }>(read('package-lock.json').packages)) {
    if (path !== '') expect(resolved, path).toMatch(/^https:\/\/registry\.npmjs\.org\//)
  }
})

test('package-lock.json was made from this package.json', () => {
  const wanted = ({ dependencies, devDependencies, engines }: Record<string, object>) => ({
    dependencies,
    devDependencies,
    engines,
  })
  expect(wanted(read('package-lock.json').packages[''])).toEqual(wanted(read('package.json')))
})
