/**
 * Knows the headings under which Moodle, Canvas and a school's own spreadsheets have names and identifiers, in English
 * and Spanish. Any other column is ignored.
 */
import { normalizeWord } from '../../../core/normalize-word.ts'
import type { IdentifierKind } from './listing.ts'

export type ColumnKind = 'name' | 'surname' | 'secondSurname' | Exclude<IdentifierKind, 'canvasId'>

/** `Nombre` is the first name next to a column of surnames and the whole name without one, so both are `name`. */
const headingsByMeaning: Record<ColumnKind, string> = {
  name: `Name, Names, First name, Given name, Full name, Student, Students, Student name, Nombre, Nombres,
    Nombre completo, Nombres completos, Estudiante, Estudiantes, Alumno, Alumnos, Alumno/a, Nombre del estudiante,
    Nombre del alumno, Nombre y apellido, Nombre y apellidos, Nombres y apellidos, Apellido y nombre,
    Apellidos y nombre, Apellidos y nombres`,
  surname: 'Last name, Surname, Family name, Apellido, Apellidos, Primer apellido, Apellido paterno',
  secondSurname: 'Segundo apellido, Apellido materno',
  idNumber: `ID, ID number, Student ID, Student number, SIS User ID, Número de ID, Número ID, Número de identificación,
    Identificación, Cédula, Número de cédula, Código, Matrícula, Carné, Carnet, DNI, RUT, Legajo, Documento`,
  email: `Email, Email address, Correo, Correo electrónico, Correo institucional, Dirección de correo,
    Dirección de correo electrónico, Dirección Email`,
  username: 'Username, Login, Login ID, SIS Login ID, Usuario, Nombre de usuario',
}

/** Without signs, Moodle's `Apellido(s)` is `Apellidos`, and Canvas's `LastName` is `Last name`. */
export const simplifyHeading = (heading: string): string => normalizeWord(heading).replace(/[^\p{L}\p{N}]/gu, '')

const meanings = new Map(
  Object.entries(headingsByMeaning).flatMap(([meaning, headings]) =>
    headings.split(',').map((heading) => [simplifyHeading(heading), meaning as ColumnKind] as const),
  ),
)

export const meaningOf = (heading: string): ColumnKind | undefined => meanings.get(simplifyHeading(heading))
