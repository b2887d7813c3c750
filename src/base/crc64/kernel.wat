;; The inner loop of crc64.ts with 64-bit integers, 16 bytes at a time. Memory layout:
;;
;;   0        16 tables of 256 entries; table k has the effect of a byte followed by k zero bytes
;;   32768    the CRC
;;   49152    16 KiB of input
(module
  (memory (export "memory") 1 1)

  (macro entry (%table %half %shift)
    (i64.load offset=%table
      (i32.shl (i32.and (i32.shr_u (local.get %half) (i32.const %shift)) (i32.const 255)) (i32.const 3))))

  ;; The effect of four bytes, the last of which uses the table at %table.
  (macro four (%table %half)
    (i64.xor
      (i64.xor (entry %table+6144 %half 0) (entry %table+4096 %half 8))
      (i64.xor (entry %table+2048 %half 16) (entry %table %half 24))))

  ;; Derives the other tables from the first.
  (func (export "prepare") (local $at i32) (local $low i32)
    (loop $next
      (local.set $low (i32.load (local.get $at)))
      (i64.store offset=2048 (local.get $at)
        (i64.xor (i64.shr_u (i64.load (local.get $at)) (i64.const 8)) (entry 0 $low 0)))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (i32.const 30720)))))

  ;; $length is a positive multiple of 16.
  (func (export "update") (param $length i32)
    (local $at i32) (local $crc i64) (local $a i32) (local $b i32) (local $c i32) (local $d i32)
    (local.set $crc (i64.load (i32.const 32768)))
    (loop $next
      (local.set $crc (i64.xor (local.get $crc) (i64.load offset=49152 (local.get $at))))
      (local.set $a (i32.wrap_i64 (local.get $crc)))
      (local.set $b (i32.wrap_i64 (i64.shr_u (local.get $crc) (i64.const 32))))
      (local.set $c (i32.load offset=49152+8 (local.get $at)))
      (local.set $d (i32.load offset=49152+12 (local.get $at)))
      (local.set $crc (i64.xor
        (i64.xor (four 8192 $c) (four 0 $d))
        (i64.xor (four 24576 $a) (four 16384 $b))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $length))))
    (i64.store (i32.const 32768) (local.get $crc))))
