/** The errors for a backup file whose contents differ from what was written to it. */
import { Failure } from '../../../common/platform/failure.ts';

export function damagedFile(name: string): Failure {
  return new Failure('EBROKEN', `The backup file ${name} is damaged`);
}

export function misplacedFile(name: string): Failure {
  return new Failure('EBROKEN', `The backup file ${name} has the contents of another file`);
}
