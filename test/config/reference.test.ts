import { expect, test } from 'vitest'
import { exampleOf, listSettings } from '../../src/config/reference.ts'

test('examples/quorum.yaml shows every key', () => {
  const missing = listSettings().filter(({ path }) => {
    const example = exampleOf(String(path[0]))
    return path.some((key) => typeof key === 'string' && key !== 'NAME' && !example.includes(`${key}:`))
  })
  expect(missing.map(({ path }) => path.join('.'))).toEqual([])
})
