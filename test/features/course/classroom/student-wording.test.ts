import { expect, test } from 'vitest'
import { strings } from '../../../../src/app/runtime.ts'
import { languages } from '../../../../src/core/language.ts'
import { commandButton, type Message } from '../../../../src/core/message.ts'
import { wordForStudent } from '../../../../src/features/course/classroom/student-wording.ts'
import { readHint } from '../../../../src/syntax/error-message.ts'

const forAdministrators =
  /quorum\.yaml|\bdoctor\b|endpoints:|quorum (?:worker|secret|setup)|pveum (?:acl|user)|ssh root/

test.each(languages)('no refusal sends a student to the tools of an administrator (%s)', (language) => {
  const shown = Object.entries(strings[language].errors).map(([code, { says, hint }]) => {
    const refusal: Message = { title: code, state: 'refused', error: { code, says, hint: readHint(hint) } }
    return JSON.stringify(wordForStudent(refusal, language))
  })
  expect(shown.filter((card) => forAdministrators.test(card))).toEqual([])
})

test('a cluster that does not answer offers to bring the nodes back, in place of doctor', () => {
  const error = { ...strings.es.errors['proxmox-unreachable'], code: 'proxmox-unreachable', commands: ['doctor'] }
  const actions = [commandButton('doctor', 'doctor')]
  expect(wordForStudent({ title: 'status', state: 'failed', error, actions }, 'es')).toMatchObject({
    error: { says: 'Ningún nodo de tu clúster responde.', commands: ['learn restore', 'learn reset'] },
    actions: [{ line: 'learn restore' }],
  })
})

test('only the sentence with the advice is replaced', () => {
  const text = 'Quorum reaches only pve1. Add another node to `endpoints:` in quorum.yaml.\nNothing was changed.'
  expect(wordForStudent({ title: 'Drill', state: 'info', text }, 'en').text).toMatch(
    /^Quorum reaches only pve1\. If a node is off .*`learn reset`\.\nNothing was changed\.$/,
  )
})

test('a guest may be called doctor', () => {
  const list: Message = { title: '1 VM', state: 'info', table: { columns: ['Name'], rows: [['doctor']] } }
  expect(wordForStudent(list, 'en')).toEqual(list)
})

test('the request for a disk is replaced however it is worded', () => {
  const request: Message = { title: 'Swap', state: 'waiting', text: 'Fit a drive of 1.5 TiB. The job continues.' }
  expect(wordForStudent(request, 'en', 'c-1.j-1.swap').text).toBe(
    'Put a new, empty disk in with `learn restore`. The job continues.',
  )
})
