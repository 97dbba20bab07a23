# The helper programs of scripts/bench.
$(BUILD)/tests/bench/%: $(BUILD)/tests/bench/%.o $(KV_WRITE) $(LIB)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LDLIBS)

bench-tools: $(patsubst %.c,$(BUILD)/%,$(wildcard tests/bench/*.c)) \
             $(BUILD)/tests/etcd/make_history
.PHONY: bench-tools
