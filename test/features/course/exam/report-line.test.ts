import { expect, test } from 'vitest'
import { causes } from '../../../../src/features/course/exam/diagnosis.ts'
import { arrangeReport } from '../../../../src/features/course/exam/report-line.ts'
import { spellOption } from '../../../../src/syntax/spanish-arguments.ts'

test.for([
  ['apagada mail3', 'stopped mail3'],
  ['desconectada mail3', 'unplugged mail3'],
  ['sin red mail3', 'unplugged mail3'],
  ['mail3 sin red', 'unplugged mail3'],
  ['mail3 está en pausa', 'frozen mail3'],
  ['pve2 fuera de línea', 'offline pve2'],
  ['pve2 sin red', 'offline pve2'],
  ['apagado pve2', 'offline pve2'],
  ['unplugged pve2', 'unplugged pve2'],
  ['NASAccess apagado', 'disabled NASAccess'],
  ['Sin HA Web2', 'no-ha Web2'],
  ['NASAccess sin espacio', 'full NASAccess'],
  ['145 is off', 'stopped 145'],
  ['local disk db6', 'local-disk db6'],
  ['mail3 ninguno', 'none mail3'],
])('«%s» is the report %s', ([typed, arranged]) => {
  expect(arrangeReport(`/pve aprender reportar ${typed}`)).toBe(`aprender reportar ${arranged}`)
})

test('a report needs no "learn" before it', () => {
  expect(arrangeReport('reportar mail3 apagada')).toBe('aprender reportar stopped mail3')
  expect(arrangeReport('report of the last drill')).toBe('report of the last drill')
})

test.for(causes)('%s is understood in both languages and both orders', (cause) => {
  for (const word of [cause, spellOption(cause, 'es')]) {
    expect(arrangeReport(`learn report ${word} web2`)).toBe(`learn report ${cause} web2`)
    expect(arrangeReport(`learn report web2 ${word}`)).toBe(`learn report ${cause} web2`)
  }
})

test.for(['learn report frozn web2', 'learn report frozen', 'learn report name:web2 cause:frozen', 'vm stop off'])(
  '«%s» stays as it is',
  (line) => {
    expect(arrangeReport(line)).toBe(line)
  },
)
