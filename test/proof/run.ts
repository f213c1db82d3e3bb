/**
 * `npm run proof [-- NAME …]`: breaks installations on purpose, at every point at which it could matter, and checks
 * that each order was carried out once. Prints a table; ends with 1 if anything did not hold. With no name it runs all
 * scenarios and writes the table into docs/reference/performance.md.
 */
import { join } from 'node:path'
import { runAll, type Task } from './pool.ts'
import type { Tried } from './scenario.ts'
import { scenarios } from './scenarios.ts'
import { documentTable, tableOf } from './table.ts'

async function main(names: readonly string[]): Promise<void> {
  const unknown = names.filter((name) => scenarios.every((scenario) => scenario.name !== name))
  if (unknown.length > 0) {
    console.error(`Unknown: ${unknown.join(', ')}. The proof has ${scenarios.map(({ name }) => name).join(', ')}.`)
    process.exit(1)
  }
  const chosen = scenarios.filter(({ name }) => names.length === 0 || names.includes(name))
  const rows = chosen.map((scenario) => ({ scenario, points: 0, failures: [] as string[] }))
  const tasks = await Promise.all(
    chosen.map(async ({ name, cases, isIdle = false }) =>
      (await cases({ short: false })).map((one) => ({ scenario: name, name: one, isIdle })),
    ),
  )
  await runAll(import.meta.filename, tasks.flat(), ({ scenario, name }, { points, failures }) => {
    const row = rows.find((one) => one.scenario.name === scenario)!
    row.points += points
    row.failures.push(...failures)
    console.error(
      `${scenario}: ${name}: ${points} points${failures.map((failure) => `\n  FAILED ${failure}`).join('')}`,
    )
  })
  const table = tableOf(rows)
  console.log(table)
  if (names.length === 0) documentTable(table)
  process.exit(rows.some(({ failures }) => failures.length > 0) ? 1 : 0)
}

/** In a process of the pool: runs one case after the other. */
function serve(): void {
  process.on('message', async ({ scenario, name }: Task) => {
    const { run } = scenarios.find((one) => one.name === scenario)!
    const crashed = (error: unknown): Tried => ({
      points: 1,
      failures: [`${name}: ${(error as Error)?.stack ?? error}`],
    })
    process.send!(await run(name).catch(crashed))
  })
  process.once('disconnect', () => process.exit(0))
}

process.chdir(join(import.meta.dirname, '../../..'))
const args = process.argv.slice(2)
if (args[0] === '--case') serve()
else await main(args)
