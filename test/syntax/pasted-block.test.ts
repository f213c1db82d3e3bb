import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { unwrapLine } from '../../src/syntax/pasted.ts'
import { maxBlockLines, splitBlock } from '../../src/syntax/pasted-block.ts'

const catalogue = await loadCatalogue()
const split = (text: string): string[] => splitBlock(text, catalogue).lines.map(unwrapLine)

const lines = ['vm create name:web1 start:true', 'ha add web1 comment:"see /pve help"', 'simulacro ejecutar pve1']
const write = (decorate: (line: string, index: number) => string, between = '\n'): string =>
  lines.map((line, index) => decorate(`/pve ${line}`, index)).join(between)
const block = write(String)

test.each(
  Object.entries({
    'nothing around it': block,
    'CRLF and blank rows': write(String, ' \r\n\r\n'),
    'no first /pve': block.slice(5),
    'a second /pve before it': `/pve ${block}`,
    'a fence': `\`\`\`${block}\`\`\``,
    'a fence with a language': `\`\`\`chat\n${block}\n\`\`\`\n`,
    bullets: write((line) => `• ${line}`),
    'quoted numbers': write((line, index) => `> ${index + 1}. ${line}`),
    backticks: write((line) => `- \`${line}\``),
    bold: write((line) => `**${line}**`),
    'curly quotes': write((line) => `“${line}”`),
    comments: write((line) => `# Here's the next step\n${line} # why`),
    'disabled lines': write((line) => `${line}\n# /pve vm delete web1`),
    'invisible characters': write((line) => `\u200b${line.replace('/pve ', '/PVE\u00a0')}`),
  }),
)('a block with %s is its lines, also in one row', (_, text) => {
  expect(split(text)).toEqual(lines)
  expect(split(text.replace(/\r?\n/g, ' '))).toEqual(lines)
})

test.each(['vm strat web1', 'stauts', 'vm set web1 memry:4G', 'incident note "it is back"', 'help vm', 'drill run'])(
  '`%s` is a line at any place of a block',
  (line) => {
    expect(split(`${line} /pve ${line} /pve ${line}`)).toEqual([line, line, line])
  },
)

test.each([
  'Then give it more cores:',
  'Luego, dale más núcleos.',
  'Next:',
  'Note: this takes a while.',
  'Status should be green now.',
  "Don't forget the guest's address!",
])('the prose %j is skipped, also in one row', (prose) => {
  for (const between of ['\n', ' ']) {
    const { lines: found, skipped } = splitBlock(
      write((line) => `${line}${between}${prose}`, between),
      catalogue,
    )
    expect(found.map(unwrapLine)).toEqual(lines)
    expect(skipped).toEqual([prose, prose, prose])
  }
})

test.each([
  'and now the cores',
  'Never use /pve vm stop web1 here',
  'https://wiki.example.com/runbook',
  '**Step two**',
  'status should be green',
])('the row %j is skipped', (prose) => {
  for (const first of ['/pve vm snapshot w7 pre2', '`/pve vm snapshot w7 pre2`', '/pve vm snapshot w7 pre2 # first']) {
    const { lines: found, skipped } = splitBlock(`${first}\n${prose}\n/pve status`, catalogue)
    expect(found.map(unwrapLine)).toEqual(['vm snapshot w7 pre2', 'status'])
    expect(skipped).toEqual([prose])
  }
})

test.each([
  'vm set w7\ncores:3',
  'vm set w7 cores:3\nmemroy:2G',
  'vm set w7 cores:3\n--memory 2G',
  'vm migrate w7\npve2',
  'vm start w7\nvm snapshot w7 pre2',
  'incident note it is back\nAna has checked it.',
])('the second row of %j is not skipped', (line) => {
  expect(split(`/pve ${line}\n/pve status`)).toEqual([line, 'status'])
})

test('a note ends with its row', () => {
  expect(split('/pve incident note tried /pve vm stop web1 # twice\n/pve status')).toEqual([
    'incident note tried /pve vm stop web1 # twice',
    'status',
  ])
})

test('a block that is too long keeps all its lines, so that it can be refused', () => {
  expect(split('/pve status '.repeat(maxBlockLines + 1))).toHaveLength(maxBlockLines + 1)
})

test.each([
  ' /pve vm start web1 ',
  '```\n/pve vm start web1\n```',
  '/pve node log pve1 search:/etc/pve /etc/pve x',
  '/pve vm snapshot web1 description:"first\n/pve vm stop web1"',
  '/pve vm snapshot web1 description:"open /pve vm stop web1',
  '/pve vm snapshot web1 description:preceding /pve vm stop web1',
  '/pve incident note /pve vm stop web1',
  '/pve incident note Ana typed /pve vm stop web1 /pve vm start web1',
  '/pve incident note I have tried:\n/pve vm stop web1\n/pve vm start web1',
  '/pve incident note tried\n```\n/pve vm stop web1\n/pve vm start web1\n```',
  '/incident note tried /pve vm stop web1',
  '/pve page ana please run /pve vm stop web1',
  '/pve class say now /pve vm stop web1',
  '/pve help /pve vm stop web1',
  'what does /pve vm stop web1 do?',
  'why did /pve vm stop web1 fail',
  'explain /pve vm stop web1',
  'please /pve vm stop web1',
  'run /pve vm stop web1 and then /pve vm start web1',
  '/pve vm stop web1 y luego /pve vm start web1',
  '/pve vm stop web1 works unlike /pve vm start web1',
  '`/pve vm stop web1` or `/pve vm start web1`',
  'never run these\n/pve vm stop web1\n/pve vm stop web2',
])('%j is no block', (text) => {
  expect(splitBlock(text, catalogue)).toEqual({ lines: [text], skipped: [] })
})

test('any message gives at least one line, and only text that it holds', async () => {
  const part = fc.constantFrom('/pve ', ' ', '\n', '"', '`', '# ', '- ', 'status ', 'incident note ', 'a:', '*', 'So ')
  await fc.assert(
    fc.property(fc.string({ unit: part, size: 'medium' }), (text) => {
      const found = splitBlock(text, catalogue)
      const parts = [...found.lines, ...found.skipped]
      return found.lines.length > 0 && (text.includes('```') || parts.every((part) => text.includes(part)))
    }),
  )
})
