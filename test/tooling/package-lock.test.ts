import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

test('package-lock.json was made from this package.json', () => {
  const read = (file: string) => JSON.parse(readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8'))
  const wanted = ({ dependencies, devDependencies, engines }: Record<string, object>) => ({
    dependencies,
    devDependencies,
    engines,
  })
  expect(wanted(read('package-lock.json').packages[''])).toEqual(wanted(read('package.json')))
})
