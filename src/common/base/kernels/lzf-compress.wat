;; An LZF compressor; see lzf-compress.ts. Memory layout:
;;
;;   0        8,192 slots: the last position of the four bytes that have this hash, plus $epoch
;;   32768    the input, up to 128 KiB
;;   180224   the output
;;
;; Loads and stores can pass the end of the input and of the output by up to 32 bytes.
(module
  (memory (export "memory") 5 5)

  ;; Grows so much with each call that the positions of earlier calls are too far back for a match.
  (global $epoch (mut i32) (i32.const 0))

  (macro plus (%local %number) (i32.add (local.get %local) (i32.const %number)))
  (macro minus (%a %b) (i32.sub (local.get %a) (local.get %b)))
  (macro add (%local %value) (local.set %local (i32.add (local.get %local) %value)))
  (macro limit (%local %most)
    (local.set %local (select (local.get %local) %most (i32.lt_u (local.get %local) %most))))
  (macro slotOf (%word)
    (i32.shl (i32.shr_u (i32.mul %word (i32.const 0x9e3779b1)) (i32.const 19)) (i32.const 2)))
  (macro remember (%position)
    (i32.store (slotOf (i32.load %position)) (i32.add %position (local.get $epoch))))

  ;; Writes the input from $written to %end as runs of literals.
  (macro literals (%end)
    (if (i32.lt_u (local.get $written) (local.get %end))
      (then (loop $run
        (local.set $length (minus %end $written))
        (limit $length (i32.const 32))
        (i32.store8 (local.get $out) (plus $length -1))
        (v128.store offset=1 (local.get $out) (v128.load (local.get $written)))
        (v128.store offset=17 (local.get $out) (v128.load offset=16 (local.get $written)))
        (add $out (plus $length 1))
        (add $written (local.get $length))
        (br_if $run (i32.lt_u (local.get $written) (local.get %end)))))))

  ;; Returns the end of the output.
  (func (export "compress") (param $at i32) (param $end i32) (param $out i32) (result i32)
    (local $epoch i32) (local $written i32) (local $word i32) (local $slot i32) (local $back i32)
    (local $earlier i32) (local $length i32) (local $equal i32) (local $most i32)
    (if (i32.gt_u (global.get $epoch) (i32.const 0x10000000))
      (then
        (memory.fill (i32.const 0) (i32.const 0) (i32.const 32768))
        (global.set $epoch (i32.const 0))))
    (local.set $epoch (global.get $epoch))
    (global.set $epoch (i32.add (plus $epoch 8192) (minus $end $at)))
    (local.set $written (local.get $at))
    (block $done (loop $next
      (block $found (loop $search
        (br_if $done (i32.gt_u (plus $at 4) (local.get $end)))
        (local.set $slot (slotOf (local.tee $word (i32.load (local.get $at)))))
        ;; As in the format, $back is the distance minus 1.
        (local.set $back (i32.sub (i32.add (plus $at -1) (local.get $epoch)) (i32.load (local.get $slot))))
        (i32.store (local.get $slot) (i32.add (local.get $at) (local.get $epoch)))
        (local.set $earlier (i32.sub (plus $at -1) (i32.and (local.get $back) (i32.const 8191))))
        ;; One branch tests both the bytes and the distance, which alone is hard to predict.
        (br_if $found (i32.eqz (i32.or
          (i32.xor (i32.load (local.get $earlier)) (local.get $word))
          (i32.shr_u (local.get $back) (i32.const 13)))))
        ;; The longer there has been no match, the more bytes are skipped. This restarts every 4 KiB.
        (local.set $at (i32.add (plus $at 1)
          (i32.and (i32.shr_u (minus $at $written) (i32.const 7)) (i32.const 31))))
        (br $search)))
      (literals $at)

      (local.set $most (minus $end $at))
      (limit $most (i32.const 264))
      (local.set $length (i32.const 4))
      (loop $compare
        (local.set $equal (i32.ctz (i32.xor (i32.const -1) (i8x16.bitmask (i8x16.eq
          (v128.load (i32.add (local.get $earlier) (local.get $length)))
          (v128.load (i32.add (local.get $at) (local.get $length))))))))
        (add $length (local.get $equal))
        (br_if $compare (i32.and
          (i32.eq (local.get $equal) (i32.const 16)) (i32.lt_u (local.get $length) (local.get $most)))))
      (limit $length (local.get $most))

      ;; In a short copy, the low byte of the distance overwrites the byte of the length.
      (local.set $word (plus $length -2))
      (limit $word (i32.const 7))
      (i32.store8 (local.get $out)
        (i32.or (i32.shl (local.get $word) (i32.const 5)) (i32.shr_u (local.get $back) (i32.const 8))))
      (i32.store8 offset=1 (local.get $out) (plus $length -9))
      (add $out (i32.ge_u (local.get $length) (i32.const 9)))
      (i32.store8 offset=1 (local.get $out) (local.get $back))
      (add $out (i32.const 2))
      (add $at (local.get $length))
      (local.set $written (local.get $at))
      (remember (plus $at -2))
      (remember (plus $at -1))
      (br $next)))
    (literals $end)
    (local.get $out)))
